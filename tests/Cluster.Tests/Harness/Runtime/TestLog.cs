using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Baton.Cluster.Tests.Harness.Runtime;

/// <summary>The log of all processes and of the test, in the order of virtual time.</summary>
internal sealed class TestLog(VirtualClock clock, LogLevel level, Action<string> output)
{
    /// <summary>Sees every exception that a process logs.</summary>
    public Action<VirtualProcess, Exception>? OnException { get; set; }

    public void Write(string source, string text) =>
        output(string.Create(CultureInfo.InvariantCulture, $"{clock.Elapsed.TotalSeconds,9:F3} {source,-12} {text}"));

    /// <summary>Replaces the logging of a process. An exception that only a bug throws fails the test, also if it is only logged.</summary>
    public void Attach(ILoggingBuilder logging, VirtualProcess process) => logging
        .ClearProviders()
        .AddFilter<Provider>(null, level)
        .AddFilter<Provider>("Microsoft", LogLevel.Warning)
        .AddProvider(new Provider(this, process));

    private static bool IsBug(Exception? e) => e is NullReferenceException or IndexOutOfRangeException or KeyNotFoundException
        or InvalidCastException or ArgumentException or OverflowException or NotSupportedException
        || e?.GetType() == typeof(InvalidOperationException);

    private void Log(VirtualProcess process, LogLevel severity, string message, Exception? exception)
    {
        var mark = severity >= LogLevel.Warning ? $"{severity}: " : "";
        Write(process.Host, exception is null ? mark + message : $"{mark}{message} ({exception.GetType().Name}: {exception.Message})");
        if (exception is not null)
        {
            OnException?.Invoke(process, exception);
        }

        if (IsBug(exception))
        {
            clock.Fail(new ViolationException(Promise.NoCrash, $"{process} logged \"{message}\" with {exception}"));
        }
    }

    private sealed class Provider(TestLog log, VirtualProcess process) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => process.IsAlive;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (process.IsAlive)
            {
                log.Log(process, logLevel, formatter(state, exception), exception);
            }
        }

        public void Dispose()
        {
        }
    }
}
