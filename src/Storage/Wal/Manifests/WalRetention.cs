using Baton.Core.Log.Retention;

namespace Baton.Storage.Wal.Manifests;

/// <summary>
/// Which segments may go. A pure function of the manifest, so that it is worked out anew when the manifest has changed under the trim.
/// </summary>
internal static class WalRetention
{
    /// <summary>
    /// <paramref name="manifest"/> without the segments that may go and the pins whose time is over; itself when there is neither.
    /// </summary>
    /// <param name="manifest">The manifest.</param>
    /// <param name="neededFromLsn">The lowest LSN that a consumer still needs.</param>
    /// <param name="options">Age and size to which history is kept; null where only what was given up may go.</param>
    /// <param name="now">The time by which age and pins are judged.</param>
    /// <param name="heldFromLsn">Records from here on stay although they were given up. Their compacted form is enough.</param>
    public static WalManifest Trim(
        WalManifest manifest, long neededFromLsn, WalOptions? options, DateTimeOffset now, long heldFromLsn = long.MaxValue)
    {
        var pins = manifest.Pins.Where(p => p.ExpiresAt > now).ToList();
        var rule = RuleOf(manifest, neededFromLsn, heldFromLsn, now);
        var removed = CountOfRemovable(manifest, rule, manifest.Compacted is null ? options : null, now);
        var compacted = Trim(manifest.Compacted, rule.ErasableBelowLsn(isCompacted: true));
        if (removed == 0 && pins.Count == manifest.Pins.Count && ReferenceEquals(compacted, manifest.Compacted))
        {
            return manifest;
        }

        return manifest with
        {
            Pins = pins,
            Compacted = compacted,
            Segments = [.. manifest.Segments.Skip(removed)],
            FirstLsn = removed == 0 ? manifest.FirstLsn : manifest.Segments[removed - 1].LastLsn!.Value + 1,
        };
    }

    /// <summary>The last LSN of the segments that are given up or compacted, and that only snapshots keep; 0 for none.</summary>
    public static long ObsoleteThroughLsn(WalManifest manifest, long neededFromLsn, long heldFromLsn, DateTimeOffset now)
    {
        var keptFrom = RuleOf(manifest, neededFromLsn, heldFromLsn, now).ErasableBelowLsn(isCompacted: false);

        // Inside a page the segment's end is not known, and a later LSN only asks more of the snapshot.
        var obsolete = manifest.Segments.TakeWhile(s => s.FirstEndLsn < keptFrom).LastOrDefault();
        return obsolete is null ? 0 : Math.Min(obsolete.LastLsn!.Value, keptFrom - 1);
    }

    // The leader has reduced its holds to the lowest of each effect. LSN 0 would mean that they are unknown.
    private static ErasureRule RuleOf(WalManifest manifest, long neededFromLsn, long heldFromLsn, DateTimeOffset now) =>
        manifest.ErasureRuleAt(now, [new(KeepReason.Reader, neededFromLsn), new(KeepReason.Salvage, Math.Max(1, heldFromLsn))]);

    private static WalCompacted? Trim(WalCompacted? compacted, long keptFromLsn)
    {
        var removed = compacted?.Segments.TakeWhile(s => s is WalSegment && s.LastLsn < keptFromLsn).Count() ?? 0;
        if (removed == 0)
        {
            return compacted;
        }

        return removed == compacted!.Segments.Count ? null : compacted with { Segments = [.. compacted.Segments.Skip(removed)] };
    }

    private static int CountOfRemovable(WalManifest manifest, ErasureRule rule, WalOptions? options, DateTimeOffset now)
    {
        // Below the oldest snapshot, not the newest: if the newest turns out damaged, the older one and what follows it are all there is.
        if (manifest.Snapshots is not [var oldest, ..])
        {
            return 0;
        }

        var keptFrom = Math.Min(rule.HeldFromLsn(isCompacted: false), oldest.Lsn + 1);
        var bytes = manifest.Segments.Sum(s => s.LengthBytes ?? 0);
        var removed = 0;
        foreach (var segment in manifest.Segments.TakeWhile(s => s is WalSegment))
        {
            var isOverLimit = options is not null
                && (now - segment.SealedAt >= TimeSpan.FromMilliseconds(options.RetainMs)
                    || (options.RetainBytes >= 0 && bytes > options.RetainBytes));
            var isRetained = !isOverLimit && segment.LastLsn >= rule.RemovedBelowLsn(isCompacted: false);
            if (segment.LastLsn is not { } last || last >= keptFrom || isRetained)
            {
                break;
            }

            bytes -= segment.LengthBytes ?? 0;
            removed++;
        }

        return removed;
    }
}
