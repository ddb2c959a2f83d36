using Baton.Core.Monitoring.Status;

namespace Baton.Node.Coordination.Groups;

/// <summary>The groups that one coordinator has in memory.</summary>
internal sealed class GroupSessions(TimeProvider time)
{
    private const int ListedProblems = 100;

    private LoadedGroups _present = new(time.GetTimestamp(), roleChanged: false);

    /// <summary>Those since the term began, or since the last <see cref="Restart"/>.</summary>
    public LoadedGroups Present => Volatile.Read(ref _present);

    /// <summary>Forgets all members. The groups are loaded from the metadata again.</summary>
    public void Restart() =>
        Interlocked.Exchange(ref _present, new LoadedGroups(time.GetTimestamp(), roleChanged: true)).End();

    /// <summary>Whether the group has members or expects some, which the metadata may not show yet.</summary>
    public bool IsInUse(string groupId) => Present.Classic.GetValueOrDefault(groupId)?.IsIdle == false;

    /// <summary>The ids of the groups for which <see cref="IsInUse"/> holds.</summary>
    public IEnumerable<string> InUse() => Present.Classic.Where(s => !s.Value.IsIdle).Select(s => s.Key);

    public IEnumerable<ServiceProblem> Problems() =>
        Present.Classic.Select(s => s.Value.Problem).OfType<ServiceProblem>().Take(ListedProblems);
}
