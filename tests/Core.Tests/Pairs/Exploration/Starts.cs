namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>The commands that lead from a pair that was just attached to the first state of an exploration.</summary>
internal static class Starts
{
    public const string Attached = "";
    public const string Switched = "switchover b --cluster a";
    public const string Reattached = "detach --cluster a, detach --cluster b, attach b --discard --cluster a";
    public const string Protected = "rpo 0 --cluster a, witness set --cluster a";
}
