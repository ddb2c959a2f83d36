using Baton.Core.Promotion.Witness;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>
/// Two clusters, the witness and the operator. It has no field for what is down or cut off: a lost cluster takes no step, a cut link
/// delivers nothing, and any call to the witness may fail. So every order of steps includes every order of losses, returns and cuts.
/// </summary>
internal sealed record World(Side A, Side B)
{
    private static readonly string[][] InSync = [[], ["a"], ["b"]];

    public WitnessRecord? Witness { get; init; }

    /// <summary>The requests that the operator's last command has yet to send.</summary>
    public Request? Pending { get; init; }

    /// <summary>For the checks: an operator has used an override, or has detached a cluster.</summary>
    public bool IsOverridden { get; init; }

    /// <summary>For the checks: the cluster that was promoted last, if it could know what the other one had done.</summary>
    public string? PromotedLast { get; init; }

    /// <summary>For the checks: a bit for each epoch in which offsets were given to records that are lost.</summary>
    public UInt128 SpentEpochs { get; init; }

    /// <summary>What the last step did wrong.</summary>
    public string? Violation { get; init; }

    public Side this[string id] => id == "a" ? A : B;

    public static string Other(string id) => id == "a" ? "b" : "a";

    public World With(Side side) => side.Id == "a" ? this with { A = side } : this with { B = side };

    /// <summary>
    /// The same world in a canonical form. Every cluster that can acknowledge a write alone has done so, since a write only adds to what
    /// can go wrong. Versions are renumbered.
    /// </summary>
    public World Canonical()
    {
        var witness = Witness is null ? null : Witness with
        {
            Epoch = 1,
            Version = Witness.Version >= this[Witness.Primary].Row.Version ? Stored.PresentVersion : 0,
            InSync = InSync[Witness.InSync is [var listed] ? listed[0] - 'a' + 1 : 0],
        };
        return this with { A = Canonical(A), B = Canonical(B), Witness = witness };
    }

    public override string ToString()
    {
        var witness = Witness is null ? "" : $"; witness: {Witness.Primary}{(Witness.InSync is [var listed] ? $" with {listed}" : "")}";
        return $"{A}; {B}{witness}";
    }

    private static Side Canonical(Side side) => side with
    {
        Stored = side.Stored.Renumbered,
        AheadIn = side.Stored.AcknowledgesAlone ? side.State?.Epoch ?? 0 : side.AheadIn,
    };
}

/// <summary>What a step needs besides its turn.</summary>
internal enum Cause
{
    None,

    /// <summary>An operation stops waiting.</summary>
    Timeout,

    /// <summary>Something is down or cut off, or crashes.</summary>
    Fault,
}

/// <summary>One step, and the world after it.</summary>
/// <param name="Name">What happened, for the trace.</param>
/// <param name="Next">The world after it.</param>
/// <param name="IsCommand">It counts towards the depth.</param>
/// <param name="Cause">What it needs.</param>
internal sealed record Step(string Name, World Next, bool IsCommand = false, Cause Cause = Cause.None);
