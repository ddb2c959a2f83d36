using Baton.Core.Runtime.Errors;

namespace Baton.Core.Promotion;

/// <summary>What a force update may do.</summary>
public closed record ForceUpdateDecision
{
    /// <summary>Nothing: a check failed.</summary>
    /// <param name="Error">Why.</param>
    public sealed record Refused(ApiError Error) : ForceUpdateDecision;

    /// <summary>Nothing: the configuration is in force already.</summary>
    public sealed record Unchanged : ForceUpdateDecision;

    /// <summary>Promote.</summary>
    public sealed record Proceed : ForceUpdateDecision;
}
