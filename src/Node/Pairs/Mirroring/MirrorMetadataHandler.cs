using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Edge.Audit;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Metadata;
using Baton.Node.Metadata.Store;
using Baton.Node.Runtime;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// What a secondary asks of the primary's metadata: the mirrored part, who leads the partitions, and topics for its clients.
/// </summary>
internal sealed class MirrorMetadataHandler(
    Coordinators coordinators, MetadataCopy copy, ICluster cluster, MirrorRole role, Barriers barriers, TimeProvider time)
{
    /// <summary>Room for the longest principal with all that its caller says of itself.</summary>
    private const int AuthorLength = 1_000;

    private readonly ConditionalWeakTable<MetadataLog, ConcurrentDictionary<string, CutSource>> _sources = [];

    /// <summary>Whether <paramref name="secondary"/> has this very state durably, and not just an earlier one that is equal.</summary>
    public bool Has(MetadataLog led, string secondary, MirrorState state) =>
        ReferenceEquals(_sources.GetOrCreateValue(led).GetValueOrDefault(secondary)?.Known, state);

    /// <summary>The last request of a secondary that <see cref="Has"/> the state; null for any other.</summary>
    public MirrorMetadataRequest? RequestUnder(MetadataLog led, string secondary, MirrorState state) =>
        Has(led, secondary, state) ? _sources.GetOrCreateValue(led)[secondary].Request : null;

    /// <summary><see cref="RequestUnder"/> of all secondaries that have one.</summary>
    public IReadOnlyList<MirrorMetadataRequest> RequestsUnder(MetadataLog led, MirrorState? state) => state is null
        ? []
        : [.. (role.Mirror?.Secondaries ?? []).Select(s => RequestUnder(led, s.ClusterId, state)).OfType<MirrorMetadataRequest>()];

    /// <summary>The secondaries that are not known to have <paramref name="state"/>.</summary>
    public IReadOnlyList<string> Unaware(MetadataLog led, MirrorState? state) =>
        [.. (role.Mirror?.Secondaries ?? []).Select(s => s.ClusterId).Where(id => state is null || !Has(led, id, state))];

    /// <summary>What has changed since the state that the secondary has; waits while nothing has.</summary>
    /// <exception cref="ApiException">
    /// NotLeader; Unavailable where this cluster is not that secondary's primary under its filter.
    /// </exception>
    public async Task<PortableMetadata> FetchAsync(MirrorMetadataRequest request, CancellationToken ct)
    {
        var coordinator = coordinators.Require();
        var trips = coordinator.Log.RoundTrips.Trips;
        if (request.SinceLsn > 0)
        {
            trips.Continued(request.ClusterId);
        }

        // A take-back must skip the epoch that this secondary would begin.
        if (request.HighestEpoch > copy.State.Mirror?.HighestEpoch)
        {
            MirrorFetchHandler.CheckPrimary(role.Standing, copy.State, request.ClusterId);
            var raise = MetadataWrite.Decided(head => [new SetMirrorState(head.Mirror!.Knowing(request.HighestEpoch))]);
            await coordinator.Store.WriteAsync(raise with { Level = WriteLevel.Durable }, ct);
        }

        var news = await WaitForNewsAsync(coordinator, request, ct);
        trips.Responding(request.ClusterId, time.GetElapsedTime(0));
        return coordinator.Log.Authors.AddTo(news, request.ClusterId);
    }

    /// <summary>Who leads what.</summary>
    /// <param name="look">Reads the cluster's state first, instead of going by the last heartbeat.</param>
    /// <param name="ct">Gives up.</param>
    public async Task<MirrorRoute> RouteAsync(bool look, CancellationToken ct)
    {
        var route = !look && cluster.Known is { } known ? Routes.Of(known) : await cluster.RouteAsync(ct);
        List<Uri> nodes = [.. route.Channels.Values.Concat(route.Others ?? []).Select(e => e.Endpoint).Distinct()];
        var filter = role.Mirror?.Topics;
        return new MirrorRoute(
            nodes,
            LeaderOf(MetadataChannel.Name),
            copy.State.Topics.Values.Where(t => filter?.Matches(t) == true).ToDictionary(
                t => t.Name,
                IReadOnlyList<int> (t) => [.. Enumerable.Range(0, t.PartitionCount).Select(p => LeaderOf(t.ChannelOf(p)))],
                StringComparer.Ordinal))
        {
            ProgramVersion = role.Snapshot().HasJoined ? ProgramVersion.Number : null,
        };

        int LeaderOf(string channel) => route.Channels.TryGetValue(channel, out var entry) ? nodes.IndexOf(entry.Endpoint) : -1;
    }

    /// <summary>Creates a topic, unless it is there.</summary>
    /// <exception cref="ApiException">This cluster is in no pair, or the topic cannot be created.</exception>
    public async Task CreateAsync(WantedTopicRequest request, CancellationToken ct)
    {
        if (!KafkaNames.IsValid(request.Name) || role.Mirror is null)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"'{Names.Shown(request.Name)}' is not the name of a topic of a pair");
        }

        var name = KafkaNames.TopicOf(request.Name);
        var config = TopicCodec.ForName(request.Config, request.Name);
        if (!copy.State.Topics.ContainsKey(name))
        {
            var create = new CreateTopic(name, request.Partitions, request.ReplicationFactor, config.Count > 0 ? config : null);
            var author = new Author($"a secondary, for {AuthorHeaders.Clean(request.Principal ?? "a Kafka client", AuthorLength)}");
            author = author with { Reason = request.IsAutoCreation ? Author.AutoCreation : null };
            await coordinators.Require().Commands.WriteAsync([create], producer: null, author, ct);
        }
    }

    private async Task<PortableMetadata> WaitForNewsAsync(Coordinator coordinator, MirrorMetadataRequest request, CancellationToken ct)
    {
        var (began, changed) = (time.GetTimestamp(), role.Changed);
        var led = coordinator.Log;
        var before = request.SinceLsn > 0 ? copy.At(request.SinceLsn) : null;
        while (true)
        {
            var (moved, wanted, now) = (copy.Moved, led.RoundTrips.Wanted.Moved, copy.State);
            var standing = MirrorFetchHandler.CheckPrimary(role.Standing, now, request.ClusterId);
            if (request.Topics != now.Mirror!.Topics)
            {
                throw new ApiException(ApiErrorCode.Unavailable, "it mirrors other topics: its configuration has not arrived here yet");
            }

            if (now.Mirror.Sync is null)
            {
                throw new ApiException(ApiErrorCode.Unavailable, "it has not stored its RPO yet");
            }

            led.Authors.Acknowledge(request);
            var news = PortableMetadata.AheadOfCut(before, now, role.ClusterId);
            var sources = _sources.GetOrCreateValue(led);
            if (news.IsComplete)
            {
                sources[request.ClusterId] = new CutSource(barriers, role.ClusterId, time) { CompleteLsn = news.Lsn };

                // The secondary deletes whatever this does not list, so it must not come from a leader that has been replaced.
                await coordinator.Store.ReadConfirmedAsync(Confirmation.Leader, ct);
                return news;
            }

            led.Log.ThrowIfEnded();
            var source = sources.GetOrAdd(request.ClusterId, _ => new CutSource(barriers, role.ClusterId, time));
            var (cut, round) = source.Next(request, now, began);
            source.Known = now.Mirror;
            news = news with { Cut = cut, FirstCommits = FirstCommits.Between(before!, cut is null ? null : source.Sent, now) };
            var ackedLsn = news.IsEmpty && round is null ? now.LastLsn : request.CutLsn;
            Acknowledge(led, request, source, ackedLsn, standing.Version);
            if (!news.IsEmpty || changed.IsCompleted || led.RoundTrips.Trips.IsWanted(request.ClusterId)
                || TimeSpan.FromMilliseconds(request.WaitMs) - time.GetElapsedTime(began) is not { Ticks: > 0 } left)
            {
                return news;
            }

            (before, request) = (now, request with { CutLsn = cut?.Changes.Lsn ?? request.CutLsn });
            await Waits.ForAnyAsync([moved, changed, wanted, round ?? moved], left, time, ct);
        }
    }

    // Until its first cut of this sync, a secondary has what it had or what the sync began with. Version 0 says that it is not equal.
    private static void Acknowledge(MetadataLog led, MirrorMetadataRequest request, CutSource source, long lsn, long version)
    {
        if (lsn <= 0)
        {
            var hasWhatSyncBeganWith = request.Cut is null && request.SinceLsn == source.CompleteLsn;
            lsn = hasWhatSyncBeganWith ? source.CompleteLsn : led.Mirror.Secondaries.Of(request.ClusterId)?.Lsn ?? 0;
            version = 0;
        }

        // Metadata that has arrived without a cut may rest on records that have not.
        var awaitsCut = request.Cut is null;
        led.Mirror.Secondaries.Acked(
            request.ClusterId,
            lsn,
            request.Coverage == CutCoverage.SomeTopics ? 0 : version,
            cut: awaitsCut ? CutBounds.Nothing : CutBounds.All,
            coverage: request.Coverage);
    }
}
