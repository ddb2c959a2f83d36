namespace Baton.Core.Recovery;

/// <summary>
/// How recovery yields to clients: while they are kept waiting, nodes and the control plane work at a quarter of their pace. Recovery
/// never stops, so the rule needs no deadline.
/// </summary>
public readonly record struct RecoveryPace(bool ClientsWait)
{
    /// <summary>The replicas whose leader a node changes with one heartbeat. Each costs that leader three small calls.</summary>
    public int AssignmentsPerHeartbeat => Of(500);

    /// <summary>Between two plans, while replicas are recovering.</summary>
    public TimeSpan Interval => TimeSpan.FromSeconds(Slowdown);

    private int Slowdown => ClientsWait ? 4 : 1;

    /// <summary>How much of an allowance may be used now. At least one.</summary>
    public int Of(int allowance) => Math.Max(1, allowance / Slowdown);
}
