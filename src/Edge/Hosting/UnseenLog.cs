using Microsoft.Extensions.Logging;

namespace Baton.Edge.Hosting;

/// <summary>The log of a rehearsal: takes entries as they would be printed, and drops them.</summary>
public sealed class UnseenLog : ILoggerProvider, ILogger
{
    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => this;

    /// <inheritdoc/>
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    /// <inheritdoc/>
    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    /// <inheritdoc/>
    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _ = formatter(state, exception);

    /// <inheritdoc/>
    public void Dispose()
    {
    }
}
