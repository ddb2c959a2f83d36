using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Promotion;

/// <summary>How far a secondary has its primary: what a promotion loses is behind that.</summary>
public static class TakenOver
{
    /// <summary>The last record that a channel has of its source.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="checkpoint">How far it has taken its source over; null where it never followed one.</param>
    /// <param name="missing">What the source had deleted before it could be sent.</param>
    /// <param name="isUnused">
    /// No client record has arrived, and mirrored topics tell when the source was last heard. If not even the configuration has arrived,
    /// the source may have any records.
    /// </param>
    public static LastReplicated Of(
        string channel, ReplicateCheckpoint? checkpoint, IReadOnlyList<LsnRange>? missing = null, bool isUnused = false) =>
        checkpoint is { HasAny: true }
            ? new LastReplicated(channel, checkpoint.TimeTick, TimeTicks.ToInstant(checkpoint.TimeTick), missing)
            {
                IsUnused = isUnused ? true : null,
            }
            : new LastReplicated(channel, 0, null, missing) { Problem = "nothing has arrived from the primary" };

    /// <summary>
    /// From the oldest of the last records to <paramref name="now"/> (milliseconds): what the source acknowledged since may be missing.
    /// Null where that is unknown: a channel without a last record may lack data of any age. An unused one counts for nothing.
    /// </summary>
    public static long? LossWindowMs(IReadOnlyCollection<LastReplicated> channels, DateTimeOffset now) =>
        UnknownLoss(channels).Count == 0 && channels.Min(c => c.IsUnused == true ? now : c.At) is { } oldest
            ? Math.Max(0, (long)(now - oldest).TotalMilliseconds)
            : null;

    /// <summary>The channels whose loss has no bound: nothing has arrived on them, or their leaders did not respond.</summary>
    public static IReadOnlyList<string> UnknownLoss(IEnumerable<LastReplicated> channels) =>
        [.. channels.Where(c => c.At is null).Select(c => c.Channel)];
}
