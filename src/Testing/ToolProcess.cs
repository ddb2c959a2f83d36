using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;

namespace Baton.Testing;

/// <summary>A running <c>baton</c>. It cleans up and exits when its standard input closes, as it does when this process dies.</summary>
internal sealed class ToolProcess : IAsyncDisposable
{
    private const int KeptLines = 250;
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);

    private readonly ConcurrentQueue<string> _lines = new();
    private readonly TaskCompletionSource<string?> _readyLine = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Process _process;
    private readonly Action<string>? _log;
    private readonly Lazy<Task> _stop;

    public ToolProcess(ProcessStartInfo start, Action<string>? log)
    {
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        start.StandardOutputEncoding = Encoding.UTF8;
        start.StandardErrorEncoding = Encoding.UTF8;
        start.CreateNoWindow = true;
        _log = log;
        _stop = new Lazy<Task>(StopAsync);
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, e) => OnOutput(e.Data);
        _process.ErrorDataReceived += (_, e) => Keep(e.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        Exited = WaitForExitAsync();
    }

    /// <summary>Its line of JSON; null if it exits without one.</summary>
    public Task<string?> ReadyLine => _readyLine.Task;

    /// <summary>Its exit code, once all output has been read.</summary>
    public Task<int> Exited { get; }

    /// <summary>The last of its other lines.</summary>
    public string Output => string.Join('\n', _lines);

    public ValueTask DisposeAsync() => new(_stop.Value);

    private void OnOutput(string? line)
    {
        if (line is ['{', ..])
        {
            _readyLine.TrySetResult(line);
        }
        else
        {
            Keep(line);
        }
    }

    private void Keep(string? line)
    {
        if (string.IsNullOrWhiteSpace(line))
        {
            return;
        }

        _lines.Enqueue(line);
        if (_lines.Count > KeptLines)
        {
            _lines.TryDequeue(out _);
        }

        _log?.Invoke(line);
    }

    private async Task<int> WaitForExitAsync()
    {
        await _process.WaitForExitAsync().ConfigureAwait(false);
        _readyLine.TrySetResult(null);
        return _process.ExitCode;
    }

    private async Task StopAsync()
    {
        try
        {
            _process.StandardInput.Close();
            await Exited.WaitAsync(StopTimeout).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            _process.Kill(entireProcessTree: true);
            await Exited.WaitAsync(StopTimeout).ConfigureAwait(false);
        }
        finally
        {
            _process.Dispose();
        }
    }
}
