using Baton.Core.Runtime;
using Baton.Edge.Connections;
using Baton.Edge.Listeners;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Baton.Edge.Hosting;

/// <summary>What a program takes from its machine: the clock, randomness, ids, the network and its file descriptors.</summary>
public static class MachineServices
{
    /// <summary>Registers the real ones. Another registration, earlier or later, replaces each.</summary>
    public static void AddMachine(this IServiceCollection services)
    {
#pragma warning disable RS0030 // This is where they are injected.
        services.TryAddKeyedSingleton<TimeProvider>(MachineTime.Key, TimeProvider.System);
        services.TryAddSingleton(Random.Shared);
#pragma warning restore RS0030
        services.TryAddSingleton(IdSource.Secure);
        services.TryAddSingleton<ITransport, TcpTransport>();
        services.TryAddSingleton<Connector>();
        services.TryAddSingleton<FileDescriptorLimit>(FileDescriptors.ReadLimit);
    }

    /// <summary>The clock of <see cref="MachineTime"/>.</summary>
    public static TimeProvider GetMachineTime(this IServiceProvider services) =>
        services.GetRequiredKeyedService<TimeProvider>(MachineTime.Key);
}
