using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Baton.TestLibrary;

/// <summary>What a program logs.</summary>
internal sealed class LogLines : ILoggerProvider
{
    private readonly ConcurrentQueue<(string Category, string Line, Exception? Exception)> _lines = new();

    /// <summary>Every line, followed by its exception.</summary>
    public IEnumerable<string> All => _lines.Select(l => $"{l.Line} {l.Exception}");

    /// <summary>What one of its classes has logged.</summary>
    public IReadOnlyList<string> Of<T>() => [.. _lines.Where(l => l.Category == typeof(T).FullName).Select(l => l.Line)];

    public ILogger CreateLogger(string categoryName) => new Logger(categoryName, _lines);

    public void Dispose()
    {
    }

    private sealed class Logger(string category, ConcurrentQueue<(string Category, string Line, Exception? Exception)> lines) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            lines.Enqueue((category, formatter(state, exception), exception));
    }
}
