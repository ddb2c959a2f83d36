using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Node.Coordination;
using Baton.Node.Coordination.KafkaApis;
using Baton.Node.Metadata;
using Baton.Node.Metadata.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Harness;

/// <summary>Calls the coordinator of a node that leads the metadata, without a route.</summary>
internal static class CoordinatorCalls
{
    public static Coordinator Coordinator(this TestNode node) => node.Services.GetRequiredService<Coordinators>().Require();

    /// <summary>Writes commands past the checks of the API, and does not wait for a secondary.</summary>
    public static Task<MetadataAppend> StoreAsync(
        this Coordinator coordinator, IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer = null) =>
        coordinator.Store.WriteAsync(MetadataWrite.Of(commands) with { Level = WriteLevel.Durable, Producer = producer }, default);

    /// <summary>Runs the handler of a Kafka request.</summary>
    public static Task<object> HandleAsync<TRequest>(this TestNode node, TRequest request, RequestContext? context = null) =>
        node.Services.GetRequiredService<IKafkaHandler<TRequest>>()
            .HandleAsync(node.Coordinator(), request, context ?? RequestContext.None, default);
}
