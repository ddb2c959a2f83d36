namespace Baton.Edge.Peers;

/// <summary>Why a call to a peer has failed. None of these proves that the request had no effect.</summary>
public enum PeerFault
{
    /// <summary>There was no connection, or it broke.</summary>
    Unreachable,

    /// <summary>The call's timeout or the connect timeout has expired.</summary>
    TimedOut,

    /// <summary>Another server has the node's address.</summary>
    Stranger,

    /// <summary>The status was not 2xx.</summary>
    Rejected,

    /// <summary>The response was too large, or not what the route returns.</summary>
    InvalidResponse,
}

/// <summary>A call to a peer has failed. The message names the peer, and holds no secret.</summary>
public sealed class PeerCallException(PeerFault fault, string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Why.</summary>
    public PeerFault Fault => fault;
}
