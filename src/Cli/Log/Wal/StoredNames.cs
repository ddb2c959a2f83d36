using System.Text.Json;
using Baton.Cli.Metadata.Partitions;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Verification;

namespace Baton.Cli.Log.Wal;

/// <summary>
/// Reads the partitions' names from the account's own metadata log. That needs no running cluster, and cannot be another cluster's.
/// </summary>
internal static class StoredNames
{
    /// <summary>The names. If the log is damaged or too new, there are none, and <see cref="PartitionNames.Failure"/> says why.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public static async Task<PartitionNames> ReadAsync(WalVerifier verifier, CancellationToken ct)
    {
        try
        {
            return await verifier.ReadManifestAsync(MetadataChannel.Name, ct) is { } manifest
                ? NamesIn(await ReplayAsync(verifier, (await verifier.ReadJournalsAsync([manifest], ct))[0], ct))
                : PartitionNames.None;
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException or JsonException or WalDamagedException)
        {
            return new([], [], []) { Failure = $"The log of {MetadataChannel.Name} cannot be replayed: {e.Message.TrimEnd('.')}." };
        }
        catch (UnknownMetadataCommandException)
        {
            return new([], [], []) { Failure = "A newer version wrote the metadata: upgrade this CLI." };
        }
    }

    private static async Task<MetadataState> ReplayAsync(WalVerifier verifier, WalManifest manifest, CancellationToken ct)
    {
        var state = MetadataState.Empty;
        if (await verifier.ReadSnapshotAsync(manifest, ct) is { } snapshot)
        {
            var content = JsonSerializer.Deserialize<SnapshotContent>(snapshot.Content.Span, BatonJson.Options);
            state = MetadataSnapshot.TryDecode(content?.Metadata, out _) ?? state;
        }

        await foreach (var scanned in verifier.ScanAsync(manifest, state.LastLsn + 1, long.MaxValue, ct))
        {
            if (scanned.Damage is { FirstMissingLsn: not null } damage)
            {
                throw new InvalidDataException(damage.Problem);
            }

            foreach (var entry in scanned.Batch?.Entries ?? [])
            {
                state = state.Apply(entry.Lsn, entry.Record);
            }
        }

        return state;
    }

    private static PartitionNames NamesIn(MetadataState state) => new(
        from topic in state.Restorable.All
        from channel in topic.Channels()
        select new ChannelView(channel, Leader: null, Term: 0, [], default, topic.TopicId),
        state.Topics.Values.Select(MetadataViews.Of),
        from topic in state.Restorable.All
        select new DeletedTopicView(
            topic.Name, topic.KafkaName(), topic.TopicId, topic.Partitions, topic.WasRetired, topic.DeletedAt, RestorableUntil: default));

    /// <summary>The part of a channel snapshot that matters here: docs/design/formats.md.</summary>
    private sealed record SnapshotContent(byte[]? Metadata);
}
