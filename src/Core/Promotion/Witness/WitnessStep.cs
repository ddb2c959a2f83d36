using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Promotion.Witness;

/// <summary>The next thing that a control plane does about the witness.</summary>
public closed record WitnessStep
{
    /// <summary>Reads the blob, and asks the same rule again with the <see cref="WitnessReading"/>.</summary>
    /// <param name="Witness">The witness.</param>
    /// <param name="MayBeMissing">A blob that does not exist reads as epoch 0 of this cluster.</param>
    public sealed record Read(WitnessStanding Witness, bool MayBeMissing = false) : WitnessStep;

    /// <summary>Replaces the blob if its ETag is unchanged.</summary>
    /// <param name="Record">The new content.</param>
    /// <param name="Then">Is applied afterwards, if the configuration's row is unchanged.</param>
    public sealed record Write(WitnessRecord Record, PairEvent? Then = null) : WitnessStep;

    /// <summary>Applies the event to the role, if the configuration's row is unchanged.</summary>
    public sealed record Apply(PairEvent Event) : WitnessStep;

    /// <summary>Ends an operator's change with an error.</summary>
    public sealed record Reject(ApiError Error) : WitnessStep;

    /// <summary>Starts the forced promotion, which claims the witness before it changes anything.</summary>
    public sealed record Promote : WitnessStep;

    /// <summary>Does not promote although the primary is lost.</summary>
    /// <param name="Reason">Why not, for operators.</param>
    public sealed record Refuse(string Reason) : WitnessStep;

    /// <summary>Applies this cluster's configuration with the edge reversed, which makes it the secondary.</summary>
    public sealed record Follow : WitnessStep;
}

/// <summary>What came of a <see cref="WitnessStep.Read"/>: the blob's content, or why it could not be read or written.</summary>
public sealed record WitnessReading(WitnessRecord? Record, ApiError? Failure = null);

/// <summary>One stage of a <see cref="WitnessChange"/>. It returns null if it has nothing to do.</summary>
/// <param name="row">The configuration's row.</param>
/// <param name="reading">Null until the stage has asked for the blob. The row was the same before and after that was read.</param>
public delegate WitnessStep? WitnessStage(Pairs.Configuration.ReplicateStanding row, WitnessReading? reading);
