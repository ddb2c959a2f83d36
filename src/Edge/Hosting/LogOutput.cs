using Baton.Core.Runtime.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Hosting;

/// <summary>Setting <c>LogFormat</c> of the process' own section: the same entries for people or for machines, on standard output, times in UTC.</summary>
public static class LogOutput
{
    /// <summary>A line each.</summary>
    public const string Text = "text";

    /// <summary>An object a line, with every named property of the entry.</summary>
    public const string Json = "json";

    private const string LevelSection = "Logging:LogLevel";

    /// <summary>Room for a few entries about each partition of the largest failover.</summary>
    private const int MaxQueuedEntries = 25_000;

    /// <summary>Prints what is logged. Which form is looked up when the first entry is: a form that does not exist stops the start before.</summary>
    /// <param name="builder">The application.</param>
    /// <param name="setting">The setting's whole name.</param>
    /// <exception cref="OptionsValidationException">A level is none.</exception>
    public static void Add(WebApplicationBuilder builder, string setting)
    {
        ArgumentNullException.ThrowIfNull(builder);
        CheckLevels(builder.Configuration);
        builder.Logging.ClearProviders();
        OneLineLogs.Add(builder.Services);
        // The framework has several entries for each request. Below every other source, so that any of them can ask for them.
        builder.Configuration.Sources.Insert(
            0, new MemoryConfigurationSource { InitialData = [new($"{LevelSection}:Microsoft.AspNetCore", nameof(LogLevel.Warning))] });
        builder.Logging.AddSimpleConsole(console => (console.SingleLine, console.UseUtcTimestamp, console.TimestampFormat) = (true, true, "yyyy-MM-ddTHH:mm:ss.fffZ "));
        builder.Logging.AddJsonConsole(console => (console.UseUtcTimestamp, console.TimestampFormat) = (true, "yyyy-MM-ddTHH:mm:ss.fffZ"));
        builder.Services.Configure<ConsoleLoggerOptions>(console => console.FormatterName = builder.Configuration[setting] == Json ? ConsoleFormatterNames.Json : ConsoleFormatterNames.Simple);

        // By default every thread that logs would wait for a stalled reader of standard output. The logger reports what it has dropped.
        builder.Services.Configure<ConsoleLoggerOptions>(console =>
            (console.QueueFullMode, console.MaxQueueLength) = (ConsoleLoggerQueueFullMode.DropWrite, MaxQueuedEntries));
    }

    // The framework would say the value alone, and that before any other setting is checked.
    private static void CheckLevels(ConfigurationManager configuration)
    {
        var problems = configuration.GetSection(LevelSection).GetChildren()
            .Where(level => !string.IsNullOrEmpty(level.Value) && !Enum.TryParse<LogLevel>(level.Value, ignoreCase: true, out _))
            .Select(level => SettingText.Line(level.Path, level.Value, $"give one of {string.Join(", ", Enum.GetNames<LogLevel>())}."))
            .ToList();
        if (problems.Count > 0)
        {
            throw new OptionsValidationException(LevelSection, typeof(LogLevel), problems);
        }
    }
}
