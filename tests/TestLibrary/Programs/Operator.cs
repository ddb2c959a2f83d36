using System.Diagnostics;

namespace Baton.TestLibrary.Programs;

/// <summary>Somebody with <c>baton</c> and a configuration of their own. Nothing that they see may have a secret in it.</summary>
/// <param name="folder">Where the configuration is.</param>
/// <param name="secrets">What must not be seen.</param>
internal sealed class Operator(string folder, params string[] secrets)
{
    public string Configuration { get; } = Path.Combine(folder, "baton", "config.json");

    /// <summary>What the environment says beside the place of the configuration.</summary>
    public Dictionary<string, string?> Environment { get; } = new(StringComparer.Ordinal);

    /// <summary>Nobody answers questions. Only a process of its own can have other CAs of the system.</summary>
    public async Task<BatonRun> RunAsync(params string[] arguments) => Environment.ContainsKey("SSL_CERT_FILE")
        ? await AnswerAsync(string.Empty, arguments)
        : Checked(await BatonProgram.CallAsync(Environment.Append(new("BATON_CONFIG", Configuration)), arguments));

    /// <summary>Types <paramref name="answer"/> when asked.</summary>
    public async Task<BatonRun> AnswerAsync(string answer, params string[] arguments)
    {
        using var process = Start(arguments);
        await process.StandardInput.WriteAsync(answer);
        process.StandardInput.Close();
        return await EndAsync(process);
    }

    /// <summary>
    /// Types a line into a shell, in a folder of their own, and <paramref name="answer"/> when asked. Whatever is printed comes
    /// together, as on a terminal.
    /// </summary>
    public async Task<string> TypeAsync(string line, string answer)
    {
        using var process = BatonProgram.StartShell($"{{ {line}; }} 2>&1", folder, Environment.Append(new("BATON_CONFIG", Configuration)));
        if (answer.Length > 0)
        {
            await process.StandardInput.WriteLineAsync(answer);
        }

        process.StandardInput.Close();
        return (await EndAsync(process)).Output;
    }

    /// <summary>Starts it and leaves it to the caller.</summary>
    public Process Start(params string[] arguments) => BatonProgram.StartFor(
        Environment.Append(new("BATON_CONFIG", Configuration)), arguments);

    /// <summary>Reads what it still prints.</summary>
    public async Task<BatonRun> EndAsync(Process process)
    {
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        await BatonProgram.EndAsync(process);
        return Checked(new BatonRun(process.ExitCode, await output, await error));
    }

    private BatonRun Checked(BatonRun run)
    {
        foreach (var s in secrets)
        {
            Assert.DoesNotContain(s, run.Output + run.Error, StringComparison.Ordinal);
        }

        Assert.DoesNotContain("   at Baton", run.Output + run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(run.Output + run.Error, c => char.IsControl(c) && c != '\n');
        return run;
    }
}
