using Baton.Core.Runtime.Errors;

namespace Baton.Node.Runtime;

/// <summary>
/// Gives one result to all who ask for it while it is being collected, or soon after, so that any number of open status pages cost little
/// more than one. Nothing runs unless somebody asks.
/// </summary>
internal sealed class SharedSurveys(TimeProvider time)
{
    /// <summary>Results that are kept, and surveys that may run at once.</summary>
    private const int MaxEntries = 64;

    private readonly Lock _gate = new();
    private readonly Dictionary<(Type Result, string Subject), Entry> _entries = [];

    /// <summary>The result of the survey that is running, or that began within <paramref name="freshFor"/>; else of a new one.</summary>
    /// <param name="subject">Tells surveys with the same type of result apart.</param>
    /// <param name="freshFor">How long its result, or its failure, is given to others.</param>
    /// <param name="surveyAsync">No caller can cancel it, so it must end by itself.</param>
    /// <param name="ct">Ends this caller's wait.</param>
    /// <exception cref="ApiException">Overloaded; or what the survey throws.</exception>
    public Task<T> ReadAsync<T>(string subject, TimeSpan freshFor, Func<Task<T>> surveyAsync, CancellationToken ct)
    {
        lock (_gate)
        {
            Evict(entry => time.GetElapsedTime(entry.BeganAt) >= entry.FreshFor);
            if (!_entries.TryGetValue((typeof(T), subject), out var shared))
            {
                MakeRoom();
                shared = new Entry(Task.Run(surveyAsync, CancellationToken.None), time.GetTimestamp(), freshFor);
                _entries.Add((typeof(T), subject), shared);
            }

            return ((Task<T>)shared.Survey).WaitAsync(ct);
        }
    }

    private void MakeRoom()
    {
        if (_entries.Count == MaxEntries)
        {
            Evict(_ => true);
        }

        if (_entries.Count == MaxEntries)
        {
            throw new ApiException(ApiErrorCode.Overloaded, $"{MaxEntries} status surveys are running: retry") { RetryAfterSeconds = 1 };
        }
    }

    private void Evict(Func<Entry, bool> isDue)
    {
        foreach (var (key, entry) in _entries)
        {
            if (entry.Survey.IsCompleted && isDue(entry))
            {
                _entries.Remove(key);
            }
        }
    }

    private sealed record Entry(Task Survey, long BeganAt, TimeSpan FreshFor);
}
