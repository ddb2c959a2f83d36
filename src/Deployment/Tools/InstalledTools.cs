using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Baton.Deployment.Tools;

/// <summary>Runs the programs on this machine's <c>PATH</c>.</summary>
/// <param name="searchPath">Folders to search instead of the <c>PATH</c>, in its format.</param>
public sealed class InstalledTools(string? searchPath = null) : ITools
{
    // On Windows, az and a .NET tool can be batch files.
    private static readonly string[] Extensions = OperatingSystem.IsWindows() ? [".exe", ".cmd", ".bat"] : [""];

    /// <inheritdoc/>
    public bool IsInstalled(string tool) => Find(tool) is not null;

    /// <inheritdoc/>
    public async Task<ToolResult> RunAsync(ToolCommand command, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(command.Timeout);
        using var process = Start(command);
        process.StandardInput.Close();
        var output = new StringBuilder();
        var error = new StringBuilder();
        try
        {
            await foreach (var line in process.ReadAllLinesAsync(timeout.Token))
            {
                (line.StandardError ? error : output).Append(line.Content).Append('\n');
                command.OnLine?.Invoke(line.Content);
            }

            await process.WaitForExitAsync(timeout.Token);
            return new(process.ExitCode, output.ToString(), error.ToString());
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new DeploymentException($"{command} did not end within {command.Timeout.TotalSeconds:0} s, and was stopped.", e);
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }

    private Process Start(ToolCommand command)
    {
        var file = Find(command.Tool) ?? throw new DeploymentException($"The deployment needs {command.Tool}. Install it and try again.");
        var start = new ProcessStartInfo(file, command.Arguments)
        {
            WorkingDirectory = command.Folder,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
        };
        foreach (var (name, value) in command.Variables)
        {
            if (value is null)
            {
                start.Environment.Remove(name);
            }
            else
            {
                start.Environment[name] = value;
            }
        }

        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new DeploymentException($"Failed to start {file}: {e.Message}", e);
        }
    }

    private string? Find(string tool) =>
        (searchPath ?? Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .SelectMany(folder => Extensions.Select(extension => Path.Combine(folder.Trim('"'), tool + extension)))
        .FirstOrDefault(File.Exists);
}
