using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using Baton.Edge.Settings;
using Baton.Edge.Telemetry;
using Baton.Functions.Failover;
using Baton.Functions.Monitoring;
using Baton.Functions.Promotion;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Baton.Functions.Tests.Runtime;

public sealed partial class MetricsExportTests
{
    [Fact, Tier(Tier.Gate)]
    [RealTime("The exporter's thread")]
    public async Task What_was_counted_is_sent_at_the_stop_at_the_latest()
    {
        var received = new ConcurrentQueue<(string Path, string Body)>();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        await using var collector = builder.Build();
        collector.MapPost("/{**path}", async context =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            received.Enqueue((context.Request.Path, Encoding.Latin1.GetString(body.ToArray())));
        });
        await collector.StartAsync();

        await using (var services = Services((TelemetryExport.Endpoint, collector.Urls.First() + "/base")))
        {
            await Assert.Single(services.GetServices<IHostedService>()).StartAsync(default);
            PromotionMetrics.Count("refused");
        }

        var (path, sent) = received.Last();
        Assert.Equal("/base/v1/metrics", path);
        Assert.Contains("baton_force_update_total", sent, StringComparison.Ordinal);
        Assert.Contains("refused", sent, StringComparison.Ordinal);
        Assert.Contains("baton-control-plane", sent, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_collector_nothing_is_sent() => Assert.Empty(Services().GetServices<IHostedService>());

    [Fact]
    public void An_address_that_is_none_stops_the_start() =>
        Assert.Throws<InvalidSettingException>(() => Services((TelemetryExport.Endpoint, "collector:4318")));

    [Fact]
    public async Task Every_metric_is_on_its_page_and_the_reverse()
    {
        var code = new SortedSet<string>(StringComparer.Ordinal);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name is "Baton.Failover" or "Baton.ForcedPromotion" or "Baton.Hooks" or "Baton.Reconcile"
                or "Baton.Recovery" or "Baton.Alerts")
            {
                code.Add($"{instrument.GetType().Name.Split('`')[0].ToLowerInvariant()} {instrument.Name}");
            }
        };
        RuntimeHelpers.RunClassConstructor(typeof(FailoverMetrics).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(PromotionMetrics).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(HookMetrics).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(ReconcileMetrics).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(RecoveryMetrics).TypeHandle);
        await using var services = Services();
        services.GetRequiredService<AlertMetrics>();
        listener.Start();
        var page = await DocsPage.ReadAsync(DocsPage.Metrics);
        Assert.Equal(code, Row().Matches(page).Select(m => $"{m.Groups["type"].Value} {m.Groups["name"].Value}").Order(StringComparer.Ordinal), StringComparer.Ordinal);
    }

    private static ServiceProvider Services(params (string Name, string Value)[] settings)
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(
                [
                    .. settings.Select(s => new KeyValuePair<string, string?>(s.Name, s.Value)),
                    new("Cluster:Id", "b"),
                    new("Cluster:Secret", "a-secret-of-the-tests"),
                ])
            .Build();
        return new ServiceCollection().AddSingleton<IConfiguration>(configuration).AddMetrics().AddSingleton<AlertMetrics>()
            .AddMetricsExport(configuration).BuildServiceProvider();
    }

    // | type | `name` | …
    [GeneratedRegex(
        @"^\| (?<type>counter|gauge|histogram) \| `(?<name>[a-z_]+)` \|",
        RegexOptions.Multiline | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex Row();
}
