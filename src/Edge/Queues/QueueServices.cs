using Azure.Messaging.ServiceBus;
using Baton.Core.Http.Messages;
using Baton.Edge.Jobs;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Queues;

/// <summary>The queues for nodes and gateways, which do without them where <see cref="QueueNames.Connection"/> is not given.</summary>
public static class QueueServices
{
    /// <summary>
    /// Adds <see cref="FailureMessages"/>, and <see cref="IMessageQueues"/> where there is a connection, which is checked at the start
    /// with all other settings. To be called when <paramref name="configuration"/> has them all.
    /// </summary>
    public static void AddOptionalQueues(
        this IServiceCollection services, IConfiguration configuration, Func<IServiceProvider, string>? secret = null)
    {
        services.AddSingleton(s => ActivatorUtilities.CreateInstance<FailureMessages>(s, secret is null ? [] : [secret(s)]));
        if (!MessageQueues.AreGiven(configuration))
        {
            return;
        }

        services.AddOptions<Connection>().Configure(c => c.Client = MessageQueues.Connect(configuration)).ValidateOnStart();
        services.TryAddSingleton(s => s.GetRequiredService<IOptions<Connection>>().Value.Client!);
        services.TryAddSingleton<IMessageQueues>(s => s.GetRequiredService<MessageQueues>());
        services.AddJobs<MessageQueues>();
    }

    private sealed class Connection
    {
        public ServiceBusClient? Client { get; set; }
    }
}
