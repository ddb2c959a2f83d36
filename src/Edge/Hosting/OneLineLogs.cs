using System.Collections;
using Baton.Edge.Naming;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Hosting;

/// <summary>
/// Gives every message that is logged one line (<see cref="OneLine"/>) with Kafka's names and offsets, for every log provider. Its
/// properties keep stored names and LSNs, and get <c>Topic</c> and <c>Partition</c> beside <c>Channel</c>.
/// </summary>
/// <param name="inner">Makes the loggers; disposed of with this.</param>
/// <param name="names">The names that the process knows; null in a program that has none.</param>
public sealed class OneLineLogs(ILoggerFactory inner, KnownNames? names = null) : ILoggerFactory
{
    /// <summary>Has all loggers of a program write so.</summary>
    public static void Add(IServiceCollection services)
    {
        services.AddSingleton<LoggerFactory>();
        services.TryAddSingleton<KnownNames>();
        services.Replace(ServiceDescriptor.Singleton<ILoggerFactory>(
            s => new OneLineLogs(s.GetRequiredService<LoggerFactory>(), s.GetRequiredService<KnownNames>())));
    }

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => new Logger(inner.CreateLogger(categoryName), names);

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    /// <inheritdoc/>
    public void Dispose() => inner.Dispose();

    private sealed class Logger(ILogger logger, KnownNames? names) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => logger.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logger.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (logger.IsEnabled(logLevel))
            {
                var line = LineOf(formatter(state, exception), state as IReadOnlyList<KeyValuePair<string, object?>> ?? [], exception);
                logger.Log(logLevel, eventId, line, exception, static (l, _) => l.Text);
            }
        }

        private Line LineOf(string message, IReadOnlyList<KeyValuePair<string, object?>> values, Exception? exception)
        {
            if (names is null)
            {
                return new Line(OneLine.Of(message), values);
            }

            var channel = values.FirstOrDefault(v => v.Key == "Channel").Value as string;
            if (channel is not null && names.FindPartition(channel) is var (topic, partition))
            {
                values = [new("Topic", topic), new("Partition", partition), .. values];
            }

            // An exception is printed as it is.
            var text = names.Text.WithNamesIn(names.Text.WithPartitions(message, channel), exception?.Message ?? "");
            return new Line(OneLine.Of(text), values);
        }
    }

    /// <summary>
    /// What is behind this gets one type, whatever is logged. The runtime would compile all of it again for the values of each message,
    /// and most of a node's messages come for the first time when something has failed.
    /// </summary>
    private sealed class Line(string text, IReadOnlyList<KeyValuePair<string, object?>> values) : IReadOnlyList<KeyValuePair<string, object?>>
    {
        public string Text { get; } = text;

        public int Count => values.Count;

        public KeyValuePair<string, object?> this[int index] => values[index];

        public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => values.GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        public override string ToString() => Text;
    }
}
