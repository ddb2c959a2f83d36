using Baton.Core.Runtime.Errors;

namespace Baton.Core.Runtime.Limits;

/// <summary>A cap that a client can reach. <c>docs/reference/limits.md</c> lists them all.</summary>
/// <param name="Name">Its name in errors, logs, metrics and the manual, such as <c>offsets_per_group</c>.</param>
/// <param name="Max">The highest value that is accepted.</param>
/// <param name="Fix">What to do when it is reached, as a sentence.</param>
public sealed record Limit(string Name, long Max, string Fix)
{
    /// <summary>The error for a request that exceeds it.</summary>
    public ApiError Exceeded(ApiErrorCode code, string detail) => new(code, detail) { Limit = this };
}
