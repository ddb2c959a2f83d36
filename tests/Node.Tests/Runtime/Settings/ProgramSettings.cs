using System.Reflection;
using Baton.Edge.Hosting;
using Baton.Edge.Queues;
using Baton.Functions;
using Baton.Gateway;
using Baton.Node.Runtime.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Baton.Node.Tests.Runtime.Settings;

/// <summary>The real settings and validators of a node, a gateway and the control plane. None of the programs is started.</summary>
internal sealed class ProgramSettings : IAsyncDisposable
{
    private static readonly string[] FrameworkSections = ["Logging", "Kestrel", "Metrics", "Tracing"];

    private readonly RecordedSettings _servers = new(NodeSettingsTests.Good());
    private readonly RecordedSettings _controlPlane = new(NodeSettingsTests.Good());
    private readonly List<(WebApplication App, EverySetting.Setting Setting)> _properties = [];

    public ProgramSettings()
    {
        _servers.Overrides["Gateway:ListenPort"] = "0";
        Add(NodeApplication.Build);
        Add(GatewayApplication.Build);
    }

    /// <summary>Every setting that one of the programs asks for.</summary>
    public async Task<IEnumerable<string>> NamesAsync()
    {
        ComposeControlPlane();

        // A node reads its secrets folder before a test can add a source, and the queues' identity only if there is a namespace.
        _controlPlane.Overrides["ServiceBusConnection:fullyQualifiedNamespace"] = "127.0.0.1";
        using var configuration = new ConfigurationManager();
        configuration.Sources.Add(_controlPlane);
        configuration.AddSecretsFolder();
        await MessageQueues.Connect(configuration).DisposeAsync();

        return _servers.Names
            .Where(name => name.Split(':') is [var section, _, ..] && !FrameworkSections.Contains(section, StringComparer.Ordinal))
            .Union(_controlPlane.Names, StringComparer.Ordinal);
    }

    /// <summary>The properties of a node's or a gateway's options that hold a setting.</summary>
    public IEnumerable<EverySetting.Setting> PropertiesOf(string name) => _properties.Select(p => p.Setting).Where(s => s.Name == name);

    /// <summary>The options that result from a value, as text. An empty value selects the default.</summary>
    /// <exception cref="OptionsValidationException">The value is rejected.</exception>
    public string Apply(string name, string value, params IEnumerable<(string Name, string Value)> others)
    {
        var properties = _properties.FindAll(p => p.Setting.Name == name);
        var overrides = (properties.Count > 0 ? _servers : _controlPlane).Overrides;
        overrides.Clear();
        overrides[name] = value;
        foreach (var other in others)
        {
            overrides[other.Name] = other.Value;
        }

        return properties.Count > 0 ? Describe(properties.Select(p => Create(p.App, p.Setting.Section))) : ComposeControlPlane();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var app in _properties.Select(p => p.App).Distinct())
        {
            await app.DisposeAsync();
        }
    }

    private void Add(Func<string[], Action<WebApplicationBuilder>?, WebApplication> build)
    {
        IServiceCollection? services = null;
        var app = build([], builder =>
        {
            builder.Logging.ClearProviders();
            builder.Configuration.Sources.Add(_servers);
            services = builder.Services;
        });
        _properties.AddRange(EverySetting.In(services!).Select(setting => (app, setting)));
    }

    private string ComposeControlPlane()
    {
        var configuration = new ConfigurationBuilder().Add(_controlPlane).Build();
        var services = new ServiceCollection().AddCapabilities(configuration);
        StdinWatch.Add(services, configuration);
        var options = services.Where(s => s.ServiceType.Assembly == typeof(Composition).Assembly).Select(s => s.ImplementationInstance);
        return $"{services.Count} services, {Describe(options.OfType<object>())}";
    }

    // The factory reads and validates the section anew, without binding the port that a start would check.
    private static object Create(WebApplication app, Type section)
    {
        var type = typeof(IOptionsFactory<>).MakeGenericType(section);
        var factory = app.Services.GetRequiredService(type);
        return type.GetMethod("Create")!.Invoke(factory, BindingFlags.DoNotWrapExceptions, binder: null, [""], culture: null)!;
    }

    private static string Describe(IEnumerable<object> options) => string.Join(
        ", ", options.SelectMany(o => o.GetType().GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Select(f => f.GetValue(o))));
}
