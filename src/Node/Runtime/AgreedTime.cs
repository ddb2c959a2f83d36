using Baton.Core.Runtime.Time;

namespace Baton.Node.Runtime;

/// <summary>
/// The clock of everything in this node. Its date is the one that two of three clocks agree on: this machine's, the storage service's and
/// the control plane's, whose answers carry theirs. So no single clock that is wrong, for a moment or for good, gets into a log or ends a
/// pin early. Elapsed time and timers are the machine's: nobody sets them.
/// </summary>
/// <param name="machine">This machine's clock.</param>
internal sealed class AgreedTime(TimeProvider machine) : TimeProvider
{
    /// <summary>What the storage service's answers say.</summary>
    public HeardDate Storage { get; } = new();

    /// <summary>What the control plane's answers say.</summary>
    public HeardDate ControlPlane { get; } = new();

    /// <summary>Time since some moment before the process began.</summary>
    public TimeSpan Uptime => machine.GetElapsedTime(0);

    /// <summary>The storage service's date: what nodes and control plane compare their dates by, whoever's clock is wrong.</summary>
    public DateTimeOffset StorageNow => HeardDate.Agreed(machine.GetUtcNow(), Uptime, Storage, Storage);

    public override TimeZoneInfo LocalTimeZone => machine.LocalTimeZone;

    public override long TimestampFrequency => machine.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => HeardDate.Agreed(machine.GetUtcNow(), Uptime, Storage, ControlPlane);

    public override long GetTimestamp() => machine.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        machine.CreateTimer(callback, state, dueTime, period);
}
