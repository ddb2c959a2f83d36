namespace Baton.Deployment.Tools;

/// <summary>The programs that a deployment runs, such as azd and kubectl.</summary>
public interface ITools
{
    /// <summary>Whether the program is on the <c>PATH</c>.</summary>
    public bool IsInstalled(string tool);

    /// <summary>Runs a program to its end, without input. An exit code other than 0 is a result.</summary>
    /// <exception cref="DeploymentException">The program is not installed, or has passed its timeout.</exception>
    public Task<ToolResult> RunAsync(ToolCommand command, CancellationToken cancellationToken);
}

/// <summary>One run of a program. Other users can read its arguments, so they hold no secret.</summary>
/// <param name="Tool">The program's name, without an extension.</param>
/// <param name="Arguments">Passed as they are, without a shell.</param>
public sealed record ToolCommand(string Tool, params IReadOnlyList<string> Arguments)
{
    /// <summary>The working directory; null for this process's.</summary>
    public string? Folder { get; init; }

    /// <summary>After this time the program is killed, with its children.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Changes to the inherited environment variables. Null removes one.</summary>
    public IReadOnlyDictionary<string, string?> Variables { get; init; } = new Dictionary<string, string?>(StringComparer.Ordinal);

    /// <summary>Gets each line of both outputs as it is written.</summary>
    public Action<string>? OnLine { get; init; }

    /// <summary>The command line, for messages.</summary>
    public override string ToString() => string.Join(' ', [Tool, .. Arguments]);
}

/// <summary>How a program ended.</summary>
/// <param name="ExitCode">0 for success.</param>
/// <param name="Output">Its standard output.</param>
/// <param name="Error">Its standard error.</param>
public sealed record ToolResult(int ExitCode, string Output = "", string Error = "")
{
    /// <summary>Whether the exit code is 0.</summary>
    public bool Succeeded => ExitCode == 0;

    /// <summary>Both outputs, since azd writes its errors to the standard output.</summary>
    public string Text => $"{Output}{Error}".Trim();
}
