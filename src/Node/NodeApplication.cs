using Baton.Core.Runtime.Limits;
using Baton.Edge.Hosting;
using Baton.Edge.Jobs;
using Baton.Edge.Queues;
using Baton.Edge.Settings;
using Baton.Edge.Telemetry;
using Baton.Edge.Tls;
using Baton.Node.Cluster;
using Baton.Node.Failover.WarmUp;
using Baton.Node.Http;
using Baton.Node.Http.ClusterApi;
using Baton.Node.Http.Requests;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node;

/// <summary>Puts a node together: settings, storage, membership, endpoints.</summary>
internal static class NodeApplication
{
    /// <summary>A node that is ready to be started.</summary>
    /// <param name="args">Settings from the command line, over those of the environment.</param>
    /// <param name="configure">Last word on settings and services, for tests.</param>
    /// <exception cref="OptionsValidationException">Settings are wrong; an <see cref="AggregateException"/> of them where more than one section is.</exception>
    public static WebApplication Build(string[] args, Action<WebApplicationBuilder>? configure = null)
    {
        var builder = WebApplication.CreateSlimBuilder(Startup.WithoutFileWatcher(args));
        builder.Configuration.AddSecretsFolder();
        builder.Configuration.TrimValues();
        builder.Configuration.RejectKeyVaultReferences();
        builder.Configuration.RejectUnknownSettings();
        LogOutput.Add(builder, $"{NodeSettings.Section}:{nameof(NodeSettings.LogFormat)}");
        NodeServices.AddSettings(builder);
        NodeServices.Add(builder.Services);
        builder.Services.AddJobs<LeaderWarmUp>();
        configure?.Invoke(builder);
        builder.Services.AddTlsTrust(builder.Configuration);
        builder.Services.AddServerCertificate(builder.Configuration, TlsSetting.Section);
        builder.Services.AddJobs<CertificateCheck>();
        builder.Services.AddOptionalQueues(builder.Configuration, s => s.GetRequiredService<IOptions<ClusterSettings>>().Value.Secret);
        var id = builder.Configuration[$"{NodeSettings.Section}:{nameof(NodeSettings.Id)}"];
        var cluster = builder.Configuration[$"{ClusterSettings.Section}:{nameof(ClusterSettings.Id)}"];
        var source = new TelemetrySource("baton-node", id, cluster) { StoredLogCategories = [typeof(AuditTrail).FullName!] };
        builder.Services.AddTelemetryExport(builder.Configuration, source);
        builder.AddOutage();
        HttpDoor.Add(builder, () =>
        {
            var listen = builder.Configuration.ReadUncheckedSettings<NodeSettings>(NodeSettings.Section);
            return (listen.ListenAddress, listen.ListenPort, ConnectionLimit.OfNode(listen.MaxConnections));
        });

        var app = builder.Build();

        // Before anything is made of them: a later failure would come out of whatever part asked first.
        app.Services.CheckSettings();
        var settings = app.Services.GetRequiredService<IOptions<NodeSettings>>().Value;
        ListenCheck.Run(NodeSettings.Section, settings.ListenAddress, settings.ListenPort);
        if (settings.Endpoint is { Scheme: "http" } && app.Services.FindCertificate(TlsSetting.Section) is not null)
        {
            throw new InvalidSettingException(
                "Node:Endpoint", $"{settings.Endpoint}", "a node with a certificate speaks only TLS: give an https address.");
        }

        app.Services.AddTlsMetrics();
        app.Services.TrackLimits();
        NodeRoutes.Map(app);
        return app;
    }
}
