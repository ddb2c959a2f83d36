using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>Keeps RPO 0 for an admin request that writes nothing.</summary>
internal sealed class SecondaryConfirmation(Brokers brokers, PairRouter router, TimeProvider time)
{
    private static readonly TimeSpan MirrorTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MirrorPoll = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Under RPO 0, waits until the secondaries have the present metadata. A request that finds nothing to change calls it: it may be the
    /// retry of one that timed out, and its client takes the response for a success.
    /// </summary>
    /// <param name="catalogue">Makes the calls.</param>
    /// <param name="topic">The topic that the request names, if any.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="ApiException">No response in time; or this cluster was replaced or is read-only, and names the primary.</exception>
    public async Task ConfirmAsync(Catalogue catalogue, string? topic, CancellationToken ct)
    {
        var (began, before) = (time.GetTimestamp(), brokers.Known);
        var page = await catalogue.EmptyPageAsync(ct);
        var awaitedLsn = MirroredLsn() is null ? null : page?.Lsn;
        while (MirroredLsn() < awaitedLsn && time.GetElapsedTime(began) < MirrorTimeout)
        {
            await Task.Delay(MirrorPoll, time, ct);
            page = await catalogue.EmptyPageAsync(ct);
        }

        var now = await brokers.ReadAsync(ct);
        var isReplaced = !now.IsPrimary && (now.Role.IsSuperseded || before is { IsPrimary: true } or { Role.IsSuperseded: true });
        if (isReplaced || router.Decide(Ask.TopicAdmin, now, topic: topic) == Verdict.Redirect)
        {
            throw MirrorAccess.ToPrimary(now.Role.Primary, "is the primary").ToException();
        }

        // Also if RPO 0 has ended meanwhile: the reason may be a promotion that this gateway has not heard of.
        if (awaitedLsn is not null && !(MirroredLsn() >= awaitedLsn))
        {
            var (rule, option) = page?.SyncTopics is null ? (" (maxLagMs is 0)", "") : ("", " --topic '*'");
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"A secondary has not confirmed the latest changes{rule}. "
                + $"If it is gone and was not promoted, an operator runs `baton rpo off{option}`.");
        }

        long? MirroredLsn() => topic is not null && page?.SyncTopics is { } chosen && TopicFilter.MatchesAny(chosen.Patterns, topic)
            ? chosen.MirroredLsn
            : page?.MirroredLsn;
    }
}
