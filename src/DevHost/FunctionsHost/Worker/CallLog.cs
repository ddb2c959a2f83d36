using System.Globalization;

namespace Baton.DevHost.FunctionsHost.Worker;

/// <summary>
/// Writes where each call of a function begins and ends, for whoever counts them, into the file that the environment variable
/// <see cref="Variable"/> names. Without the variable it writes nothing.
/// </summary>
internal sealed class CallLog : IDisposable
{
    public const string Variable = "BATON_CALL_LOG";
    private readonly Lock _gate = new();
    private readonly StreamWriter? _file = Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } path
        ? new StreamWriter(File.Open(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite)) { AutoFlush = true }
        : null;

    private long _calls;

    /// <summary>Begins a call, which ends when the answer is disposed.</summary>
    public IDisposable? Begin(WorkerFunction function)
    {
        if (_file is null)
        {
            return null;
        }

        var call = Interlocked.Increment(ref _calls);
        Write(call, $"begin {function.Trigger.Type} {function.Name}");
        return new Call(this, call);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _file?.Dispose();
        }
    }

    private void Write(long call, string what)
    {
        lock (_gate)
        {
            // A call may outlive its host by a moment.
            if (_file is { BaseStream.CanWrite: true })
            {
                var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
                _file.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{now} {call} {what}"));
            }
        }
    }

    private sealed class Call(CallLog log, long number) : IDisposable
    {
        public void Dispose() => log.Write(number, "end");
    }
}
