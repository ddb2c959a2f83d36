using System.Collections.ObjectModel;

namespace Baton.Edge.Links;

/// <summary>The pieces of a request that keeps its order only within its flow. The flows of an API share the link equally.</summary>
public sealed class FlowRequest(long flow, IList<ReadOnlyMemory<byte>> pieces) : ReadOnlyCollection<ReadOnlyMemory<byte>>(pieces)
{
    /// <summary>Its flow. That of any other request is 0.</summary>
    public long Flow => flow;
}
