namespace Baton.Node.Log;

/// <summary>How the leadership of a channel ended.</summary>
internal enum LeadershipEnd
{
    /// <summary>On request.</summary>
    Closed,

    /// <summary>Another node has opened the channel at a higher term.</summary>
    Fenced,

    /// <summary>The log failed. Its end is unknown until it is opened again.</summary>
    Faulted,
}
