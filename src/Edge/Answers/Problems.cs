using Baton.Core.Runtime.Errors;

namespace Baton.Edge.Answers;

/// <summary>Errors that another process has sent.</summary>
public static class Problems
{
    /// <summary>The error that a node's response stands for.</summary>
    public static ApiError ErrorOf(int status, Problem? problem) => new(
        Enum.TryParse<ApiErrorCode>(problem?.Code, out var code) ? code : ApiErrorCode.Internal,
        problem?.Detail ?? $"the node responded {status}")
    {
        Primary = problem?.Primary,
        Records = problem?.Records,
        LimitName = problem?.Limit,
        Reason = problem?.Reason,
    };
}
