using Baton.Core.Runtime.Settings;

namespace Baton.Core.Monitoring.Status;

/// <summary>The last failure of one piece of background work, until its next success. It lives as long as the work's owner.</summary>
/// <param name="name">Names the work in status, logs and metrics, such as <c>journal-trim</c>. A constant of the source.</param>
/// <param name="fix">The operator's next step, as a sentence.</param>
/// <param name="time">The clock.</param>
public sealed class JobHealth(string name, string fix, TimeProvider time)
{
    private const int MaxReasonLength = 300;

    private readonly Lock _gate = new();
    private Failure? _failure;
    private long? _runningSince;

    /// <summary>The work's name.</summary>
    public string Name => name;

    /// <summary>The operator's next step.</summary>
    public string Fix => fix;

    /// <summary>The channel, if the work is done once for each.</summary>
    public string? Channel { get; init; }

    /// <summary>Failures are a problem once they span this long without a success. At zero the first one is.</summary>
    public TimeSpan Grace { get; init; }

    /// <summary>A run is a problem once it has taken this long; null if it may take any time.</summary>
    public TimeSpan? HungAfter { get; init; }

    /// <summary>For work that is not retried until it is needed again: a failure is forgotten after this long.</summary>
    public TimeSpan? ForgetAfter { get; init; }

    /// <summary>Anyone may read its failures' reasons.</summary>
    public bool IsPublic { get; init; }

    /// <summary>Its last attempt has failed.</summary>
    public bool IsFailing
    {
        get
        {
            lock (_gate)
            {
                return Current is not null;
            }
        }
    }

    /// <summary>What status shows: that it hangs, or why it keeps failing. Null while it is healthy.</summary>
    public string? Problem
    {
        get
        {
            lock (_gate)
            {
                if (_runningSince is { } since && HungAfter is { } limit && time.GetElapsedTime(since) >= limit)
                {
                    return $"it has made no progress for over {limit.TotalSeconds:0} s";
                }

                return Current is { IsLasting: true } failure ? failure.Reason : null;
            }
        }
    }

    private Failure? Current => _failure is { } failure && time.GetElapsedTime(failure.At) >= ForgetAfter ? null : _failure;

    /// <summary>Whether an exception points to a fault of this program, and not of what it calls.</summary>
    public static bool IsBug(Exception failure) => failure is SystemException
        and not (IOException or TimeoutException or OperationCanceledException or InvalidDataException or UnauthorizedAccessException);

    /// <summary>One line for operators. Azure's messages go on with request ids and headers.</summary>
    public static string ReasonOf(Exception failure)
    {
        if (IsBug(failure))
        {
            return $"an unexpected {failure.GetType().Name}; the log has the details";
        }

        var line = KeysInText.Hide(failure is OperationCanceledException ? "no response in time" : failure.Message).Split('\n', 2)[0];
        return line[..Math.Min(line.Length, MaxReasonLength)].TrimEnd().TrimEnd('.');
    }

    /// <summary>A run begins, or goes on after <see cref="Paused"/>.</summary>
    public void Began()
    {
        lock (_gate)
        {
            _runningSince = time.GetTimestamp();
        }
    }

    /// <summary>The run waits for work, or has ended with neither a success nor a failure.</summary>
    public void Paused()
    {
        lock (_gate)
        {
            _runningSince = null;
        }
    }

    /// <summary>The work has succeeded, or is no longer needed.</summary>
    public void Succeeded()
    {
        lock (_gate)
        {
            (_failure, _runningSince) = (null, null);
        }
    }

    /// <summary>The work has failed.</summary>
    public void Failed(Exception failure) => Failed(ReasonOf(failure));

    /// <summary>The work has failed.</summary>
    /// <param name="reason">Why, without a full stop.</param>
    /// <param name="isFinal">No retry follows, so it is a problem at once.</param>
    public void Failed(string reason, bool isFinal = false)
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            var since = Current?.Since ?? now;
            _failure = new Failure(reason, since, now, IsLasting: isFinal || time.GetElapsedTime(since, now) >= Grace);
            _runningSince = null;
        }
    }

    private sealed record Failure(string Reason, long Since, long At, bool IsLasting);
}
