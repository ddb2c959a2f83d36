using System.Diagnostics.Metrics;
using Baton.Core.Runtime;
using Baton.Edge.Hosting;
using Baton.Edge.Peers;
using Baton.Edge.Queues;
using Baton.Edge.Settings;
using Baton.Edge.Tls;
using Baton.Node;
using Baton.Node.Cluster;
using Baton.Node.Recovery.Feed;
using Baton.Node.Runtime.Settings;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;
using Baton.Storage.Replicas;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Unflushed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StorageFault = Baton.TestLibrary.JournalFault;

namespace Baton.Simulation.Tests.DataPath;

/// <summary>The services of <see cref="NodeApplication"/> with simulated ports. No host starts them.</summary>
internal static class NodeServices
{
    /// <summary>Each process is a scope of one container, so that constructors are looked up only once.</summary>
    private static readonly ServiceProvider Container = Build();

    public static IServiceProvider Of(World world, SimNode node)
    {
        var services = Container.CreateScope().ServiceProvider;
        services.GetRequiredService<Scope>().Owner = (world, node);
        return services;
    }

    private static ServiceProvider Build()
    {
        var (product, services) = (new ServiceCollection(), new ServiceCollection().AddScoped<Scope>());
        Node.Http.NodeServices.Add(product);
        foreach (var service in product.Where(s => !s.IsKeyedService))
        {
            services.Add(service.Lifetime != ServiceLifetime.Singleton ? service
                : service.ImplementationType is { } type ? ServiceDescriptor.Scoped(service.ServiceType, type)
                : service.ImplementationFactory is { } factory ? ServiceDescriptor.Scoped(service.ServiceType, factory)
                : service);
        }

        AddPorts(services);
        AddSettings(services.AddOptions());
        return services.BuildServiceProvider();
    }

    private static void AddPorts(IServiceCollection services)
    {
        services.AddKeyedSingleton(MachineTime.Key, TimeProvider.System);
        services.PerNode<TimeProvider>((_, node) => node.Actor);
        services.PerNode((world, node) => new WalStore(
            StorageOf(world, node), world.WalOptions, node.Actor, new NodeLog(world, node.Id), new Random(node.Id.Sum(letter => letter))));
        services.PerNode((world, node) => new ReplicaStore(node.Real!.Disk, StoreOptions(world), node.Actor, new NodeLog(world, node.Id))
        {
            Spill = new SpillFiles(node.Real.SpillDisk, node.Actor, new NodeLog(world, node.Id)),
        });
        services.PerNode((world, _) => world.Scheduler.Random);
        services.AddSingleton(IdSource.Secure);
        services.PerNode<ICluster>((world, node) => new ClusterPorts(world, node));
        services.PerNode<IMessageQueues>((world, node) => new ClusterPorts(world, node));
        services.PerNode<IPeerRoles>((_, node) => new PeerRoles(node));
        services.PerNode<ILoggerFactory>((world, node) => new NodeLog(world, node.Id));
        services.PerNode((world, node) => LinkDialer.ClientOf(world, node.Actor));
        services.PerNode((world, node) => new OwnNodes(LinkDialer.ClientOf(world, node.Actor), "secret", () => node.Region.Id));
        services.AddScoped<ControlPlaneClient>().AddScoped<FailureMessages>().AddScoped(typeof(ILogger<>), typeof(Logger<>));
        services.AddSingleton(TlsTrust.Public).AddSingleton<IMeterFactory, NoMeters>();
    }

    private static void AddSettings(IServiceCollection services)
    {
        services.AddSingleton(Options.Create(new ControlPlaneSettings { Url = new Uri("http://control.invalid"), Key = "key" }));
        services.PerNode((world, _) => Options.Create(world.WalOptions));
        services.PerNode((_, node) => Options.Create(new ClusterSettings { Id = node.Region.Id, Secret = "secret" }));
        services.PerNode((world, node) => Options.Create(new NodeSettings
        {
            Id = node.Id,
            HeartbeatIntervalMs = SimNode.HeartbeatInterval * Actor.MsPerTick,
            SlowReadMs = world.Scheduler.Pick([20, 200]),
            MaxRecentBytes = world.Scheduler.Pick([0, 8 * 1024, 1024 * 1024]),
            SnapshotEveryRecords = world.Scheduler.Pick([30, 10_000]),
        }));
        services.PerNode((world, _) => Options.Create(new FollowSettings
        {
            FeedIdleMs = 500,
            SilenceMs = 1_500,
            RetryDelayMs = 100,
            RetryMaxDelayMs = 1_000,
            SessionIdleMs = 2_000,
            FeedQueueBytes = world.Scheduler.Pick([128, 1024 * 1024]),
            HeldBytes = world.Scheduler.Pick([1024, 1024 * 1024]),
        }));
    }

    private static ReplicaLogOptions StoreOptions(World world) => new()
    {
        SegmentBytes = 4 * 1024,
        RetainBytes = world.Scheduler.Pick([2 * 1024, 1024 * 1024, 1024 * 1024]),
        FsyncIntervalMs = 500,
    };

    private static void PerNode<T>(this IServiceCollection services, Func<World, SimNode, T> create)
        where T : class => services.AddScoped(provider =>
        {
            var (world, node) = provider.GetRequiredService<Scope>().Owner;
            return create(world, node);
        });

    private static IWalStorage StorageOf(World world, SimNode node)
    {
        var storage = new RemoteStorage(world, node.Actor, node.Region.Storage, new JournalTap(world, node.Region, node.Region.Account));
        return world.Fault switch
        {
            PlantedFault.JournalIsNotSealed => new FaultyStorage(storage, StorageFault.JournalIsNotSealed),
            PlantedFault.HandOverForgetsEarlierTenures => new FaultyStorage(storage, StorageFault.HandOverForgetsEarlierTenures),
            _ => storage,
        };
    }

    private sealed class Scope
    {
        public (World World, SimNode Node) Owner { get; set; }
    }

    /// <summary>A live meter is in a static list, and would keep its whole run in memory.</summary>
    private sealed class NoMeters : IMeterFactory
    {
        public Meter Create(MeterOptions options)
        {
            var meter = new Meter(options);
            meter.Dispose();
            return meter;
        }

        public void Dispose()
        {
        }
    }
}
