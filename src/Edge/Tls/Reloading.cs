using Microsoft.Extensions.Logging;

namespace Baton.Edge.Tls;

/// <summary>
/// A value that is parsed from files, and replaced when their content changes. The content is polled, because Kubernetes swaps a symlink
/// to a parent folder, and that raises no event for the file.
/// </summary>
internal sealed class Reloading<T> : IDisposable
    where T : class
{
    private readonly Lock _gate = new();
    private readonly string[] _paths;
    private readonly Func<string[], T> _parse;
    private string[] _texts;
    private volatile T _current;
    private volatile string? _failure;
    private ITimer? _timer;

    /// <summary>Reads the files, and throws what reading or <paramref name="parse"/> throws. Without files the value is constant.</summary>
    public Reloading(string[] paths, Func<string[], T> parse)
    {
        (_paths, _parse) = (paths, parse);
        _texts = Array.ConvertAll(paths, File.ReadAllText);
        _current = parse(_texts);
    }

    public T Current => _current;

    /// <summary>Why the files' present content is not in use; null if it is.</summary>
    public string? Failure => _failure is { } reason ? $"{_paths[0]}: {reason}" : null;

    /// <summary>Starts polling.</summary>
    /// <param name="time">For the timer.</param>
    /// <param name="log">Gets each reload, and each failure once.</param>
    /// <param name="objection">Why a new value may not replace the current one; null if it may.</param>
    public void Watch(TimeProvider time, ILogger log, Func<T, string?> objection)
    {
        if (_paths.Length > 0)
        {
            var interval = TimeSpan.FromSeconds(1);
            _timer = time.CreateTimer(_ => Poll(log, objection), null, interval, interval);
        }
    }

    public void Dispose() => _timer?.Dispose();

    private void Poll(ILogger log, Func<T, string?> objection)
    {
        // A file system that hangs blocks one thread, and not one more every second.
        if (!_gate.TryEnter())
        {
            return;
        }

        try
        {
            var failure = Reload(log, objection);
            if (failure is not null && failure != _failure)
            {
                log.LogWarning("Could not reload {File}, so its previous content stays in use: {Reason}", _paths[0], failure);
            }

            _failure = failure;
        }
        finally
        {
            _gate.Exit();
        }
    }

    // The old value is not disposed: handshakes in flight still use it.
    private string? Reload(ILogger log, Func<T, string?> objection)
    {
        try
        {
            var texts = Array.ConvertAll(_paths, File.ReadAllText);
            if (texts.SequenceEqual(_texts, StringComparer.Ordinal))
            {
                return null;
            }

            var value = _parse(texts);
            if (objection(value) is { } reason)
            {
                return reason;
            }

            (_texts, _current) = (texts, value);
            log.LogInformation("Reloaded {File}", _paths[0]);
            return null;
        }
        catch (Exception e) when (Pem.IsReadError(e))
        {
            return e.Message;
        }
    }
}
