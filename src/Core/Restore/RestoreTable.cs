using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Restore;

/// <summary>How a request relates to the restores that one state of the metadata has.</summary>
/// <param name="state">The metadata.</param>
/// <param name="clusterId">Its cluster.</param>
public sealed class RestoreTable(MetadataState state, string clusterId)
{
    /// <summary>Restores that may run at once.</summary>
    public const int MaxRunning = 32;

    /// <summary>Records that are kept, with the running ones.</summary>
    public const int MaxRecords = 100;

    /// <summary>From so many on, records of deleted topics make room first, so that a mass restore leaves others their undo.</summary>
    public const int MaxOfDeletedTopics = MaxRecords / 2;

    /// <summary>The offsets of named groups in one record. They are written with the swap, in one append.</summary>
    public const int MaxOffsets = 10_000;

    /// <summary>Those of all records. Every change sends them all to the secondaries.</summary>
    private const int MaxKeptOffsets = 50_000;

    /// <summary>The restores that have not ended, and those that <see cref="Unrecorded"/> finds.</summary>
    public IReadOnlyList<RestoreRecord> Running() => [.. state.Restores.Where(restore => restore.IsRunning), .. Unrecorded()];

    /// <summary>The running restore of this very request, or null.</summary>
    public RestoreRecord? FindRunning(RestoreRequest request) => state.Restores.Find(r => r.IsRunning && r.Request == request);

    /// <summary>The restore of this very request that is done and <see cref="Stands"/>, or null.</summary>
    /// <remarks>A copy that has the groups' offsets also has all that a request without them asks for.</remarks>
    public RestoreRecord? FindDone(RestoreRequest request) => state.Restores.FindLast(
        restore => (restore.Request == request || restore.Request == request with { WithoutGroups = false })
            && restore.Problem is null && Stands(restore));

    /// <summary>Whether it is done, and each of its names has its result.</summary>
    public bool Stands(RestoreRecord restore) => restore.State == RestoreState.Done && restore.Topics.All(HasResult);

    /// <summary>Whether the member's name has its result.</summary>
    public bool HasResult(RestoreMember member) => member.IsResult(member.PresentIn(state)?.OriginIn(clusterId));

    /// <summary>The deleted topic with this origin, or null.</summary>
    public RestorableTopic? FindDeleted(TopicOrigin? origin) =>
        state.Restorable.All.LastOrDefault(topic => topic.Origin == origin && !topic.WasRetired);

    /// <summary>
    /// Whether the operation that began at that time has put all its results in place. It has no record if a release before 0.10.0 ran it,
    /// or a repair has lost it. Restoring again would discard what clients have written since.
    /// </summary>
    public bool HasResultsOf(RestoreRequest request, DateTimeOffset startedAt) => request.Topics.Count > 0 && request.Topics.All(topic =>
    {
        var wanted = request.RunOf(topic, startedAt.ToUnixTimeMilliseconds());
        var run = (RestoreTarget.FindPresent(state, wanted)?.Lifecycle as TopicLifecycle.Restored)?.Run;
        return wanted.HasSameRequest(run) && run!.StartedMs == wanted.StartedMs;
    });

    /// <summary>
    /// The id that a new restore of this request gets. Equal requests that arrive together get the same, and so become one operation.
    /// </summary>
    public string NextId(RestoreRequest request) =>
        RestoreLines.IdOf($"{RestoreLines.Of(request)}\n{request.WithoutGroups}\n{(state.Restores.IsEmpty ? "" : state.Restores[^1].Id)}");

    /// <summary>Why a restore of these topics and groups cannot begin beside the running ones; null if it can.</summary>
    public ApiError? CheckNotBusy(IReadOnlyList<string> topics, IReadOnlyList<string> groups)
    {
        var running = Running();
        foreach (var other in running)
        {
            var sharedTopics = other.Topics.Select(member => member.Name).Intersect(topics, StringComparer.Ordinal);
            var sharedGroups = other.Positions.Select(position => position.Group).Intersect(groups, StringComparer.Ordinal);
            var shared = sharedTopics.Select(name => $"Topic {name}").Concat(sharedGroups.Select(name => $"Group {Names.Shown(name)}"));
            if (shared.FirstOrDefault() is { } what)
            {
                return Busy(what, other);
            }
        }

        return running.Count < MaxRunning
            ? null
            : ApiError.Conflict($"{MaxRunning} restores are running, which is the limit. `{RestoreLines.List}` shows them.");
    }

    /// <summary>The commands that drop the oldest ended restores, to make room for <paramref name="added"/>.</summary>
    public IEnumerable<ForgetRestore> RoomFor(RestoreRecord added)
    {
        var records = state.Restores.Count + 1;
        var offsets = state.Restores.Append(added).Sum(OffsetsOf);
        var surplus = state.Restores.Where(restore => restore.IsOfDeletedTopic).SkipLast(MaxOfDeletedTopics - 1);
        foreach (var ended in surplus.UnionBy(state.Restores.Where(restore => !restore.IsRunning), r => r.Id, StringComparer.Ordinal))
        {
            if (records <= MaxRecords && offsets <= MaxKeptOffsets)
            {
                yield break;
            }

            yield return new ForgetRestore(ended.Id);
            records--;
            offsets -= OffsetsOf(ended);
        }
    }

    private static int OffsetsOf(RestoreRecord restore) => restore.Positions.Sum(position => position.To.Count + position.Was.Count);

    private static ApiError Busy(string what, RestoreRecord other)
    {
        // The metadata leader ends such a restore within seconds.
        if (other.Owner is null)
        {
            return new ApiError(ApiErrorCode.Unavailable, $"{what} belongs to an earlier version's restore, which is ending.");
        }

        var cancel = other.IsBeforeSwap ? $", and `{RestoreLines.Cancel(other.Id)}` cancels it" : "";
        return ApiError.Conflict($"{what} is being restored already. `{RestoreLines.Of(other.Request)}` completes that{cancel}.");
    }

    /// <summary>
    /// A record for each set of closed topics that no running restore has. A version without records began it, or a repair has lost the
    /// record. It is swapped if its topics show that all records were copied. It is never stored.
    /// </summary>
    private IEnumerable<RestoreRecord> Unrecorded()
    {
        var recorded = state.Restores.Where(restore => restore.IsRunning).SelectMany(r => r.Topics.Select(r.RunOf)).ToHashSet();
        var closed = from topic in state.Importing()
                     let restoring = topic.Lifecycle as TopicLifecycle.Restoring
                     where restoring is not null && !recorded.Contains(restoring.Run)
                     let isCopied = restoring.IsEnding || restoring.Run.HasSwapped(topic)
                     group restoring.Run by (restoring.Run with { Topic = "", Target = "" }, isCopied);
        foreach (var runs in closed)
        {
            var (run, isCopied) = runs.Key;
            var request = new RestoreRequest([.. runs.Select(r => r.Topic)], run.At) { Replaces = run.Replaces, IsWhole = run.IsWhole };
            var startedAt = DateTimeOffset.FromUnixTimeMilliseconds(run.StartedMs);
            var members = runs.Select(r => new RestoreMember(r.Topic, r.Target)).ToList();
            yield return new RestoreRecord(RestoreLines.IdOf($"{runs.First()}"), request, startedAt, run.At, members)
            {
                State = isCopied ? RestoreState.Swapped : RestoreState.Copying,
                ChangedAt = startedAt,
            };
        }
    }
}
