using Baton.Core.Runtime.Limits;
using Baton.Edge.Access;
using Baton.Edge.Answers;
using Baton.Edge.Bodies;
using Baton.Edge.Channels;
using Baton.Edge.Hosting;
using Baton.Edge.Jobs;
using Baton.Edge.Limits;
using Baton.Edge.Links;
using Baton.Edge.Metrics;
using Baton.Edge.Oidc;
using Baton.Edge.Queues;
using Baton.Edge.Settings;
using Baton.Edge.Status;
using Baton.Edge.StatusPage;
using Baton.Edge.Telemetry;
using Baton.Edge.Tls;
using Baton.Gateway.Access;
using Baton.Gateway.Access.Quotas;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Failover.Reports;
using Baton.Gateway.Http;
using Baton.Gateway.Kafka.Listener;
using Baton.Gateway.Kafka.Produce;
using Baton.Gateway.Log.Producers;
using Baton.Gateway.Log.Schemas;
using Baton.Gateway.Log.Search;
using Baton.Gateway.Monitoring.Metrics;
using Baton.Gateway.Monitoring.Status;
using Baton.Gateway.Runtime;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Options;

namespace Baton.Gateway;

/// <summary>The gateway as a program: one address for clients.</summary>
internal static partial class GatewayApplication
{
    /// <summary>A gateway that is ready to be started.</summary>
    /// <param name="args">Settings from the command line, over those of the environment.</param>
    /// <param name="configure">Last word on settings and services, for tests.</param>
    /// <exception cref="OptionsValidationException">Settings are wrong; an <see cref="AggregateException"/> of them where more than one section is.</exception>
    public static WebApplication Build(string[] args, Action<WebApplicationBuilder>? configure = null)
    {
        var builder = WebApplication.CreateSlimBuilder(Startup.WithoutFileWatcher(args));
        builder.Configuration.TrimValues();
        builder.Configuration.RejectKeyVaultReferences();
        builder.Configuration.RejectUnknownSettings();
        RejectFunctionKey(builder.Configuration);
        LogOutput.Add(builder, $"{GatewaySettings.Section}:{nameof(GatewaySettings.LogFormat)}");
        AddSettings(builder);
        AddServices(builder.Services);
        configure?.Invoke(builder);
        builder.Services.AddTlsTrust(builder.Configuration);
        builder.Services.AddServerCertificate(builder.Configuration, TlsSetting.Section);
        builder.Services.AddJobs<CertificateCheck>();
        builder.Services.AddOptionalQueues(
            builder.Configuration, s => s.GetRequiredService<IOptions<ClusterSettings>>().Value.GatewaySecret);
        var id = builder.Configuration.ReadUncheckedSettings<GatewaySettings>(GatewaySettings.Section).Id;
        builder.Services.AddTelemetryExport(builder.Configuration, new TelemetrySource("baton-gateway", id));
        HttpDoor.Add(builder, () =>
        {
            var listen = builder.Configuration.ReadUncheckedSettings<GatewaySettings>(GatewaySettings.Section);
            return (listen.ListenAddress, listen.ListenPort, ConnectionLimit.OfGateway(listen.MaxConnections));
        });
        KafkaDoor.Add(builder);

        var app = builder.Build();

        // Before anything is made of them: a later failure would come out of whatever part asked first.
        app.Services.CheckSettings();
        var settings = Settings(app.Services);
        ListenCheck.Run(GatewaySettings.Section, settings.ListenAddress, settings.ListenPort);
        KafkaDoor.Check(app.Services);
        app.Services.AddTlsMetrics();
        TrackLimits(app.Services);
        AddGauges(app.Services);
        app.UseRequestMetrics();
        app.UseProblemAnswers();
        app.UseRouting();
        app.UseChannelNames();
        app.UseClientAccess();
        app.UseQuotas();
        app.MapStatus();
        app.MapStatusPage().TakesAnyone();
        app.MapGroup("").TakesUsers().MapForwarding();
        app.MapGroup("").TakesUsers().MapTopicMessages();
        app.MapGroup("").TakesUsers().MapSearch();
        app.MapGroup("").TakesUsers().MapTime();
        app.MapGroup("").TakesUsers().MapThrottled();
        app.Lifetime.ApplicationStarted.Register(() =>
            LogBudgets(app.Logger, settings.MaxRequestBytesInFlight, settings.MaxAnswerBytesInFlight));
        app.Lifetime.ApplicationStarted.Register(() =>
            LogListening(app.Logger, app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First()));
        KafkaDoor.SayWhere(app);
        return app;
    }

    // Clients reach a gateway, so it must not hold the key to the control plane's other routes.
    private static void RejectFunctionKey(ConfigurationManager configuration)
    {
        const string name = "ControlPlane:Key";
        if (!string.IsNullOrEmpty(configuration[name]))
        {
            throw new InvalidSettingException(
                name, InvalidSettingException.Hidden, "a gateway takes only Cluster:GatewaySecret. Remove the key, and rotate it.");
        }
    }

    private static void AddSettings(WebApplicationBuilder builder)
    {
        var services = builder.Services;
        services.AddSettings<GatewaySettings>(GatewaySettings.Section);
        services.AddSettings<ClusterSettings>(ClusterSettings.Section);
        services.AddSettings<ControlPlaneSettings>(ControlPlaneSettings.Section);
        services.AddSingleton<IValidateOptions<GatewaySettings>, GatewaySettingsCheck>();
        services.AddSingleton<IValidateOptions<ClusterSettings>, GatewaySettingsCheck>();
        services.AddSingleton<IValidateOptions<ControlPlaneSettings>>(new ControlPlaneSettingsCheck(ServerKind.Gateway));

        // What is held may need all of its time, and what the host gives requests and logs to end stays as it is.
        services.Configure<HostOptions>(host =>
        {
            var settings = builder.Configuration.ReadUncheckedSettings<GatewaySettings>(GatewaySettings.Section);
            host.ShutdownTimeout += TimeSpan.FromMilliseconds(settings.HoldMs);
        });
        StdinWatch.Add(services, builder.Configuration);
    }

    /// <summary>What follows the route, forwards and reports.</summary>
    private static void AddServices(IServiceCollection services)
    {
        services.AddMachine();
        services.AddSingleton(s => s.GetMachineTime());
        services.AddSingleton(s => new BodyBudget(Settings(s).MaxRequestBytesInFlight, $"{GatewaySettings.Section}:{nameof(GatewaySettings.MaxRequestBytesInFlight)}", s.GetRequiredService<TimeProvider>()));
        services.AddSingleton(s => new HeldRequests(Settings(s).MaxHeldRequests));
        services.AddMetrics();
        services.AddSingleton<MetricRegistry>();
        services.AddSingleton<LimitMonitor>();
        services.AddSingleton<IProblemSource>(s => s.GetRequiredService<LimitMonitor>());
        services.AddSingleton(s => new OverloadMonitor($"Gateway {Settings(s).Id}", s.GetRequiredService<MetricRegistry>()));
        services.AddSingleton<IProblemSource>(s => s.GetRequiredService<OverloadMonitor>());
        services.AddJobProblems("gateway", s => Settings(s).Id);
        services.AddSingleton<GatewayMetrics>();
        services.AddSingleton<RouteClient>();
        services.AddSingleton<RouteDemand>();
        services.AddSingleton<RouteDoubt>();
        services.AddSingleton<RouteTable>();
        services.AddSingleton<ProducerPools>();
        services.AddSingleton<Stopping>();
        services.AddSingleton(s => new AnswerMemory(Settings(s).MaxAnswerBytesInFlight, s.GetRequiredService<TimeProvider>()));
        services.AddSingleton<NodeConnections>();
        services.AddSingleton<ILinks>(s => s.GetRequiredService<NodeConnections>().Links);
        services.AddSingleton<Attempts>();
        services.AddSingleton<Forwarder>();
        services.AddSingleton<Outages>();
        services.AddSingleton<OutageProblems>();
        services.AddSingleton<IProblemSource>(s => s.GetRequiredService<OutageProblems>());
        services.AddSingleton<ClientForwarder>();
        services.AddSingleton<PartitionPaths>();
        services.AddSingleton<PartitionCalls>();
        services.AddSingleton<SchemaCache>();
        services.AddSingleton<SearchSlots>();
        services.AddSingleton<BasicAuthenticator>();
        services.AddSingleton<MetadataPoll>();
        services.AddSingleton<Throttles>();
        services.AddSingleton<ThrottledClients>();
        services.AddOidc();

        // Started before the door is opened and stopped after it is closed, so that requests that are finished meanwhile still see the route.
        services.AddJobs<RouteFollower>();
        services.AddJobs<UserCache>();
        services.AddJobs<QuotaCache>();
        services.AddSingleton(s => ActivatorUtilities.CreateInstance<FailureReports>(
            s, (Action<string>)s.GetRequiredService<GatewayMetrics>().Reported));
        services.AddJobs<FailureReports>();
        services.AddJobs<NodeMonitor>();
    }

    private static void TrackLimits(IServiceProvider services)
    {
        var limits = services.GetRequiredService<LimitMonitor>();
        var (bodies, held) = (services.GetRequiredService<BodyBudget>(), services.GetRequiredService<HeldRequests>());
        limits.Track(bodies.Limit, () => bodies.UsedBytes);
        limits.Track(held.Limit, () => held.Now);

        var overload = services.GetRequiredService<OverloadMonitor>();
        var admission = services.GetRequiredService<ProduceAdmission>();
        admission.ReportTo(overload);

        // Requests keep their memory while they wait for admission.
        overload.Track(bodies.Limit, "requests wait for memory", () => bodies.UsedBytes, bodies.Waits, admission.IsFilledByOutage);
        var responses = services.GetRequiredService<AnswerMemory>();
        overload.Track(responses.Limit, "fetches wait for memory", () => responses.TakenBytes, responses.Waits);
    }

    private static void AddGauges(IServiceProvider services)
    {
        var (metrics, routes) = (services.GetRequiredService<MetricRegistry>(), services.GetRequiredService<RouteTable>());
        var (held, producers) = (services.GetRequiredService<HeldRequests>(), services.GetRequiredService<ProducerPools>());
        metrics.Gauge("baton_gateway_held_requests", "Requests that are held now.", () => held.Now);
        metrics.Gauge("baton_gateway_route_version", "Version of the current route; -1 while none is known.", () => routes.Version);
        metrics.Gauge("baton_gateway_route_channels", "Channels of the current route.", () => routes.Channels);
        metrics.Gauge("baton_gateway_producers", "Producers that the gateway has created for appends.", () => producers.Made);
    }

    private static GatewaySettings Settings(IServiceProvider services) => services.GetRequiredService<IOptions<GatewaySettings>>().Value;

    // Their defaults depend on the machine.
    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Memory budgets: Gateway:MaxRequestBytesInFlight={RequestBytes}, Gateway:MaxAnswerBytesInFlight={ResponseBytes}")]
    private static partial void LogBudgets(ILogger log, long requestBytes, long responseBytes);

    // Whoever starts a gateway as a child process waits for this line.
    [LoggerMessage(Level = LogLevel.Information, Message = "Baton gateway listening on {Address}")]
    private static partial void LogListening(ILogger log, string address);
}
