using System.Text.Json;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Json;

namespace Baton.Functions.Recovery;

/// <summary>What is stored of one channel's recoveries.</summary>
/// <param name="State">Its replicas and their sessions.</param>
/// <param name="Written">How many events there have been.</param>
/// <param name="Unwritten">The last change's events. The next change logs them again, in case their writer crashed.</param>
/// <param name="Runs">By replica id, the runs that are not over.</param>
/// <param name="EndedAt">By replica id, when its last session ended without completing (UTC).</param>
internal sealed record RecoveryRow(
    RegistryState State,
    long Written,
    IReadOnlyList<RecoveryEntry> Unwritten,
    IReadOnlyDictionary<string, StoredRun>? Runs = null,
    IReadOnlyDictionary<string, DateTimeOffset>? EndedAt = null)
{
    /// <summary>For a channel without a row.</summary>
    public static RecoveryRow Unknown { get; } = new(new RegistryState(0, []), 0, []);

    public IEnumerable<ReplicaSender> Senders() => State.Channels.SelectMany(c => c.Senders);
}

/// <summary>A session's run between two writes (<see cref="SessionRunner"/>).</summary>
/// <param name="Leader">With the replica's id, the pair that owns it.</param>
/// <param name="InstanceId">The attempt that runs it.</param>
/// <param name="Revision">New with every write.</param>
/// <param name="Progress">How far it is.</param>
/// <param name="IsPinLogged">The log has its <c>history_pinned</c>.</param>
/// <param name="RetryAt">The end of its backoff (UTC).</param>
internal sealed record StoredRun(
    string Leader, string InstanceId, Guid Revision, RecoveryProgress Progress, bool IsPinLogged, DateTimeOffset RetryAt);

/// <summary>A change of one channel's row.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Apply">Makes the change. After a write conflict it runs again on the newer row, and its last run counts.</param>
/// <param name="Sessions">How many sessions it may create.</param>
internal sealed record RowChange(string Channel, Action<RecoveryEdit> Apply, int Sessions = 0);

/// <summary>A row while it is changed.</summary>
internal sealed class RecoveryEdit
{
    private readonly RecoveryLog _events = new();

    /// <summary>Starts from <paramref name="row"/>. New sessions get ids above <paramref name="lastSessionId"/>.</summary>
    public RecoveryEdit(RecoveryRow row, long lastSessionId)
    {
        Before = row;
        Registry = new ReplicaRegistry(_events, row.State with { LastSessionId = Math.Max(row.State.LastSessionId, lastSessionId) });
        Runs = row.Runs?.ToDictionary(StringComparer.Ordinal) ?? new(StringComparer.Ordinal);
    }

    /// <summary>The row as it was read.</summary>
    public RecoveryRow Before { get; }

    public ReplicaRegistry Registry { get; }

    /// <summary>The stored runs, by replica id.</summary>
    public Dictionary<string, StoredRun> Runs { get; }

    /// <summary>What to log besides the registry's own events.</summary>
    public List<RecoveryEntry> Entries { get; } = [];

    /// <summary>Logs the last change's events again even if the row stays as it is.</summary>
    public bool RepeatsLog { get; set; }

    /// <summary>Deletes the row in place of a write.</summary>
    public bool Deletes { get; set; }

    /// <summary>The row to write; null if nothing has changed.</summary>
    public RecoveryRow? After(DateTimeOffset now)
    {
        var own = RecoveryEntry.Of(_events.Read().Select(e => e.Event), now, Before.Written);
        var next = new RecoveryRow(Registry.State, Before.Written + own.Count, [.. own, .. Entries], Runs.Count > 0 ? Runs : null);
        if (next.Unwritten.Count == 0 && Content(next).AsSpan().SequenceEqual(Content(Before)))
        {
            return null;
        }

        var endedAt = next.Senders().Where(s => s.Session is { IsActive: false }).ToDictionary(
            s => s.Replica.ReplicaId,
            s => Before.EndedAt?.TryGetValue(s.Replica.ReplicaId, out var at) == true ? at : now,
            StringComparer.Ordinal);
        return next with { EndedAt = endedAt.Count > 0 ? endedAt : null };
    }

    // Records compare lists by reference, so their JSON is compared.
    private static byte[] Content(RecoveryRow row) =>
        JsonSerializer.SerializeToUtf8Bytes(new { row.State.Channels, row.Runs }, BatonJson.Options);
}
