using Azure;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Hosting;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;
using Baton.Storage;
using Baton.Storage.Witness;

namespace Baton.Functions.Pairs;

/// <summary>The configuration's row and the witness, as both were at one moment. The ETag is the witness's.</summary>
internal sealed record WitnessSnapshot(StoredConfiguration Stored, WitnessBlob Blob, WitnessRecord Record, ETag ETag)
{
    public long Version => Stored.Meta.Version;

    /// <summary>Replaces the witness if it is unchanged. Does nothing if <paramref name="next"/> is the record that was read.</summary>
    public Task WriteAsync(WitnessRecord next, CancellationToken ct) =>
        ReferenceEquals(next, Record) ? Task.CompletedTask : Blob.WriteAsync(next, ETag, ct);
}

/// <summary>Reads the witness. Call it inside <see cref="ConditionalWrite"/>: a row that changed meanwhile is a lost race.</summary>
internal sealed class WitnessStore(
    BatonStorage storage, ReplicateConfigurationStore configurations, ClusterStateStore states, ClusterOptions cluster, TimeProvider time)
{
    /// <summary>The snapshot of a row that has a witness.</summary>
    /// <exception cref="ApiException">The witness cannot be read, is missing, or belongs to another pair.</exception>
    public Task<WitnessSnapshot> ReadAsync(StoredConfiguration stored, CancellationToken ct) =>
        ReadAsync(stored, stored.Role!.Witness!, mayBeMissing: false, ct);

    /// <summary>The snapshot with any witness. One that may be missing reads as epoch 0 of this cluster.</summary>
    /// <exception cref="ApiException">The witness cannot be read, is missing, or belongs to another pair.</exception>
    public async Task<WitnessSnapshot> ReadAsync(
        StoredConfiguration stored, WitnessStanding witness, bool mayBeMissing, CancellationToken ct)
    {
        var blob = storage.OpenWitness(witness.Uri, witness.Token, time);
        var (record, etag) = await blob.ReadAsync(ct);
        record ??= mayBeMissing ? new WitnessRecord(witness.Pair, 0, cluster.Id, 0) : throw ApiError.Conflict(
            $"The witness {witness.Uri} was deleted. Run `baton witness remove --ignore-witness`, then set it again.").ToException();
        if (record.Pair != witness.Pair)
        {
            throw ApiError.Conflict($"The witness {witness.Uri} belongs to {OneLine.Of(record.Pair)}: name another blob.").ToException();
        }

        return (await configurations.ReadAsync(ct)).ETag == stored.ETag
            ? new WitnessSnapshot(stored, blob, record, etag)
            : throw new RequestFailedException(StatusCodes.Status412PreconditionFailed, "The configuration changed during the read.");
    }

    /// <summary>Writes the witness, and then applies the event that follows. Returns the witness's failure, if any.</summary>
    public async Task<ApiException?> TryWriteAsync(WitnessSnapshot snapshot, WitnessStep.Write write, CancellationToken ct)
    {
        try
        {
            await snapshot.WriteAsync(write.Record, ct);
        }
        catch (ApiException e)
        {
            return e;
        }

        if (write.Then is { } happened)
        {
            await configurations.ApplyAsync(snapshot.Stored, happened, ct);
        }

        return null;
    }

    /// <summary>The time, and this cluster's pause.</summary>
    public async Task<WitnessEvidence> ReadPauseAsync(CancellationToken ct)
    {
        var (state, now) = ((await states.ReadAsync(ct)).State, time.GetUtcNow());
        return new WitnessEvidence { Now = now, PausedUntil = state.IsPausedAt(now) ? state.Pause!.Until : null };
    }
}
