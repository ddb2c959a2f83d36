using System.Net;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Hosting;
using Baton.Edge.Jobs;
using Baton.Edge.Listeners;
using Baton.Edge.Settings;
using Baton.Edge.Tls;
using Baton.Gateway.Access.Login;
using Baton.Gateway.Cluster;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Coordination.Transactions;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Fetch;
using Baton.Gateway.Kafka.Messages;
using Baton.Gateway.Kafka.Produce;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Kafka.Topics;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>The door for Kafka's clients, of the same server that takes HTTP: it listens, encrypts and stops as that does.</summary>
internal static partial class KafkaDoor
{
    /// <summary>What a connection buffers while it is not read. With Kestrel's 1 MiB, a thousand waiting producers fill the heap.</summary>
    private const int UnreadBytes = 32 * 1024;

    /// <summary>
    /// Gives <paramref name="builder"/> the door, where there is a port for it. Goes behind the door for HTTP, whose address is the first.
    /// </summary>
    public static void Add(WebApplicationBuilder builder)
    {
        builder.Services.AddSettings<KafkaSettings>(KafkaSettings.Section);
        builder.Services.AddSingleton<IValidateOptions<KafkaSettings>, KafkaSettingsCheck>();
        builder.Services.AddServerCertificate(builder.Configuration, KafkaSettings.Section);
        builder.Services.AddSingleton<AdvertisedBroker>();
        builder.Services.AddSingleton<Brokers>();
        builder.Services.AddSingleton<OpenConnections>();
        builder.Services.AddJobs<ClusterWatch>();
        builder.Services.AddJobs<StartReports>();
        builder.Services.AddSingleton<HealthHistory>();
        builder.Services.AddSingleton<PairRouter>();
        builder.Services.AddSingleton<ShownBrokers>();
        builder.Services.AddSingleton<SuperuserVerifiers>();
        builder.Services.AddSingleton<LoginSecrets>();
        builder.Services.AddSingleton<LeaderCalls>();
        builder.Services.AddSingleton<Catalogue>();
        builder.Services.AddSingleton(s =>
        {
            var routes = s.GetRequiredService<RouteTable>();
            var topics = new TopicDirectory(s.GetRequiredService<Catalogue>(), routes, s.GetRequiredService<TimeProvider>());
            routes.ChannelsDeleted += topics.ForgetTopicsOf;
            return topics;
        });
        if (builder.Configuration.ReadUncheckedSettings<KafkaSettings>(KafkaSettings.Section).Port is not null)
        {
            builder.Services.AddJobs<TopicRefresher>();
        }

        AddHandlers(builder.Services);
        builder.Services.Configure<SocketTransportOptions>(sockets => sockets.MaxReadBufferSize = UnreadBytes);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            var settings = builder.Configuration.ReadUncheckedSettings<KafkaSettings>(KafkaSettings.Section);
            if (settings.Port is >= IPEndPoint.MinPort and <= IPEndPoint.MaxPort
                && IPAddress.TryParse(settings.ListenAddress, out var address))
            {
                var limit = ConnectionLimit.OfKafka(settings.MaxConnections);
                kestrel.Listen(new BoundedEndPoint(address, settings.Port.Value, limit), Open);
                if (settings.PairPort is >= IPEndPoint.MinPort and <= IPEndPoint.MaxPort)
                {
                    kestrel.Listen(new BoundedEndPoint(address, settings.PairPort.Value, limit), OpenForPairName);
                }
            }
        });
    }

    /// <summary>Whether the address can be listened on.</summary>
    /// <exception cref="OptionsValidationException">It cannot.</exception>
    public static void Check(IServiceProvider services)
    {
        var settings = services.GetRequiredService<IOptions<KafkaSettings>>().Value;
        if (settings.Port is { } port)
        {
            ListenCheck.Run(KafkaSettings.Section, settings.ListenAddress, port, nameof(settings.Port));
        }

        if (settings.PairPort is { } pairPort)
        {
            ListenCheck.Run(KafkaSettings.Section, settings.ListenAddress, pairPort, nameof(settings.PairPort));
        }
    }

    /// <summary>Logs where clients come in, once they can.</summary>
    public static void SayWhere(WebApplication app)
    {
        var broker = app.Services.GetRequiredService<AdvertisedBroker>();
        app.Lifetime.ApplicationStarted.Register(() =>
        {
            if (broker.Door is not null)
            {
                LogListening(app.Logger, broker.Door.EndPoint, broker.Host, broker.Port);
            }

            if (broker is { PairListener: { } listener, PairName: { } name })
            {
                LogPairListening(app.Logger, listener.EndPoint, name.Host, name.Port);
            }
        });
    }

    private static void AddHandlers(IServiceCollection services)
    {
        services.AddSingleton<LocalTopics>();
        services.AddSingleton<ReplicaStates>();
        services.AddSingleton<TopicsAtPrimary>();
        services.AddSingleton<SecondaryConfirmation>();
        services.AddSingleton<TopicChangeRunner>();
        services.AddSingleton<ConfigChanges>();
        services.AddSingleton<GroupConfigs>();
        services.AddSingleton<BatchSender>();
        services.AddSingleton<PartitionOutages>();
        services.AddSingleton<ProduceAdmission>();
        services.AddSingleton<SmallTopics>();
        services.AddSingleton<ProducerSpread>();
        services.AddSingleton<ChannelReads>();
        services.AddSingleton<ClientSessions>();
        services.AddSingleton<ConfigPropagation>();
        services.AddSingleton<GroupForwarder>();
        services.AddSingleton<TransactionForwarder>();
        services.AddSingleton<AclChanges>();
        ApiRegistry.AddTo(services);
        services.AddSingleton<ResponseWriter>();
    }

    private static void Open(ListenOptions listen)
    {
        listen.KestrelServerOptions.ApplicationServices.GetRequiredService<AdvertisedBroker>().Door = listen;
        listen.UseCertificate(KafkaSettings.Section);
        listen.UseConnectionHandler<KafkaConnections>();
    }

    private static void OpenForPairName(ListenOptions listen)
    {
        listen.KestrelServerOptions.ApplicationServices.GetRequiredService<AdvertisedBroker>().PairListener = listen;
        listen.UseCertificate(KafkaSettings.Section);
        listen.Use(next => connection =>
        {
            connection.Features.Set(PairListener.Instance);
            return next(connection);
        });
        listen.UseConnectionHandler<KafkaConnections>();
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Kafka listener on {Address}, advertised as {Host}:{Port}")]
    private static partial void LogListening(ILogger log, EndPoint address, string host, int port);

    [LoggerMessage(Level = LogLevel.Information, Message = "Kafka pair listener on {Address}, advertised as {Host}:{Port}")]
    private static partial void LogPairListening(ILogger log, EndPoint address, string host, int port);
}
