namespace Baton.TestLibrary;

/// <summary>What a <see cref="VirtualRunner"/> reports. One case has several results if xunit cannot list a theory's rows.</summary>
internal enum TestProgress
{
    Passed,
    Failed,
    Skipped,

    /// <summary>The case has no further result, and the next one begins.</summary>
    CaseEnded,
}

/// <summary>One line of a <see cref="VirtualRunner"/>'s output, about the first case that has not ended.</summary>
internal sealed record TestReport(TestProgress Progress, string Name = "", decimal Seconds = 0, string Output = "")
{
    /// <summary>Why the test failed or was skipped.</summary>
    public string Reason { get; init; } = "";

    public string? StackTrace { get; init; }
}
