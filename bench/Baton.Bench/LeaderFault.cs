namespace Baton.Bench;

/// <summary>How a leader fails.</summary>
internal enum LeaderFault
{
    /// <summary>SIGKILL: its peers get a TCP reset at once.</summary>
    Kill,

    /// <summary>SIGSTOP: its connections stay open and silent, like those of a crashed host.</summary>
    Freeze,

    /// <summary>SIGTERM: it serves until its successor has fenced it.</summary>
    Stop,

    /// <summary>SIGKILL to a leader that has just taken over, and has flushed nothing of what it inherited.</summary>
    SecondKill,
}
