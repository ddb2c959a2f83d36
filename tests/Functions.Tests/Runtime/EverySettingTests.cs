using Azure.Messaging.ServiceBus;
using Baton.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Baton.Functions.Tests.Runtime;

/// <summary>Every setting that the control plane asks for when it is put together: a new one is tried like the others.</summary>
public sealed class EverySettingTests
{
    /// <summary>No number, no choice, no id, no address, and no secret that a header takes.</summary>
    private const string Unfit = "5 s\u0001";

    private static readonly Dictionary<string, string?> Good = new(StringComparer.OrdinalIgnoreCase)
    {
        ["Cluster:Id"] = "b",
        ["Cluster:Secret"] = "control-secret-0123456789",
        ["Storage:ConnectionString"] = "UseDevelopmentStorage=true",
        ["ServiceBusConnection"] = "Endpoint=sb://127.0.0.1;SharedAccessKeyName=name;SharedAccessKey=a2V5;UseDevelopmentEmulator=true",
    };

    [Fact]
    public async Task A_value_that_does_not_fit_stops_the_start_with_one_line_that_names_the_setting()
    {
        var asked = new RecordedSettings(Good);
        await ComposeAsync(new ConfigurationBuilder().Add(asked).Build());
        Assert.Contains("Failover:HeartbeatTimeoutMs", asked.Names);

        foreach (var name in asked.Names)
        {
            var line = await RefusalAsync(name, Unfit);

            Assert.True(line.Contains(name, StringComparison.OrdinalIgnoreCase), $"{name}: {line}");
            Assert.DoesNotContain("System.", line, StringComparison.Ordinal);
            Assert.DoesNotContain(line, char.IsControl);
        }
    }

    [Fact]
    public async Task A_connection_of_the_queues_that_is_none_is_named_and_not_shown()
    {
        var line = await RefusalAsync("ServiceBusConnection", "SharedAccessKey=c2VjcmV0");

        Assert.Contains("ServiceBusConnection", line, StringComparison.Ordinal);
        Assert.DoesNotContain("c2VjcmV0", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_template_of_the_local_settings_has_all_that_the_app_needs_and_nothing_that_it_ignores()
    {
        var path = Path.Combine(DocsPage.Root, "src", "Functions", "local.settings.template.json");
        var values = new ConfigurationBuilder().AddJsonFile(path).Build().GetSection("Values").GetChildren()
            .ToDictionary(s => s.Key.Replace("__", ":", StringComparison.Ordinal), s => s.Value, StringComparer.Ordinal);
        var settings = new RecordedSettings(values);

        await ComposeAsync(new ConfigurationBuilder().Add(settings).Build());

        var forTheHost = values.Keys.Except(settings.Names, StringComparer.Ordinal);
        Assert.Equal(["AzureWebJobsStorage", "FUNCTIONS_WORKER_RUNTIME"], forTheHost, StringComparer.Ordinal);
    }

    private static async Task<string> RefusalAsync(string name, string value)
    {
        var settings = new ConfigurationBuilder().AddInMemoryCollection(Good).AddInMemoryCollection([new(name, value)]).Build();
        var fault = await Assert.ThrowsAnyAsync<Exception>(() => ComposeAsync(settings));
        return fault switch
        {
            OptionsValidationException wrong => Assert.Single(wrong.Failures),
            InvalidOperationException => fault.Message,
            _ => throw new InvalidOperationException("That is no refusal of a setting.", fault),
        };
    }

    private static async Task ComposeAsync(IConfiguration settings)
    {
        await using var services = new ServiceCollection().AddCapabilities(settings).BuildServiceProvider();
        services.GetRequiredService<BatonStorage>();
        services.GetRequiredService<ServiceBusClient>();
    }
}
