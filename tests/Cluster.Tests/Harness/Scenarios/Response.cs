using System.Text.Json;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Cluster.Tests.Harness.Scenarios;

/// <summary>A response of the HTTP API. An error is a value until <see cref="Value"/> is read.</summary>
internal sealed record Response<T>(int Status, string Text)
{
    public bool IsSuccess => Status is >= 200 and < 300;

    /// <exception cref="HttpRequestException">It is an error.</exception>
    public T Value => IsSuccess
        ? JsonSerializer.Deserialize<T>(Text, BatonJson.Options)!
        : throw new HttpRequestException(ToString());

    public Problem? Problem => IsSuccess ? null : JsonSerializer.Deserialize<Problem>(Text, BatonJson.Options);

    /// <summary>Asserts that it is this error.</summary>
    public Problem AssertProblem(ApiErrorCode code)
    {
        Assert.True(Status == code.Status() && Problem?.Code == $"{code}", $"Expected {code}, but got {this}");
        return Problem;
    }

    public override string ToString() => $"HTTP {Status}: {Text}";
}
