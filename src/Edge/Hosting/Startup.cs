using Baton.Core.Runtime;
using Baton.Core.Runtime.Settings;
using Baton.Edge.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Hosting;

/// <summary>The start of a program, as far as its operator sees it.</summary>
public static class Startup
{
    /// <summary>Exit code of a program whose settings are wrong.</summary>
    public const int WrongSettings = 2;

    /// <summary>One for each host that a library looks up by itself: Service Bus, the telemetry's collectors, a CA.</summary>
    private const int SpareThreads = 6;

    /// <summary>What every server sets for its whole process, before it creates a client.</summary>
    public static void PrepareProcess()
    {
        LoopbackBypass.Install();
        Utf8Console.EncodeRedirectedOutput();

        // The pool starts with a thread per core, and adds at most two a second. So on two cores, two blocking calls would stop a node
        // for longer than a ping may take.
        ThreadPool.GetMinThreads(out var workers, out var completions);
        ThreadPool.SetMinThreads(workers + SpareThreads, completions);
    }

    /// <summary>
    /// The arguments for a host builder that reads <c>appsettings.json</c> once. By default it watches the working directory and every
    /// folder below it, which slows the start and can use up the user's inotify limits.
    /// </summary>
    public static string[] WithoutFileWatcher(string[] args) => ["--hostBuilder:reloadConfigOnChange=false", .. args];

    /// <summary>What <paramref name="build"/> builds; null where settings are wrong, and then standard error says which.</summary>
    public static async Task<T?> BuildAsync<T>(Func<T> build)
        where T : class, IHost
    {
        ArgumentNullException.ThrowIfNull(build);
        try
        {
            return build();
        }
        catch (Exception e)
            when (e is OptionsValidationException or AggregateException or InvalidOperationException or InvalidDataException
                or UnauthorizedAccessException)
        {
            // Settings are the operator's to mend: one line each, no stack.
            IEnumerable<Exception> sections = e is AggregateException many ? many.InnerExceptions : [e];
            foreach (var problem in sections.SelectMany(Problems))
            {
                await Console.Error.WriteLineAsync(KeysInText.Hide(OneLine.Of(problem)));
            }

            return null;
        }
    }

    /// <summary>Logs the version once the program has started. The function app has no log before that.</summary>
    /// <param name="app">The program.</param>
    /// <param name="program">What it is: node, gateway or control plane.</param>
    public static void LogVersion(IHost app, string program)
    {
        ArgumentNullException.ThrowIfNull(app);
        var log = app.Services.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(Startup));
        app.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(
            () => log.LogInformation("Baton {Program} version {Version}", program, ProgramVersion.Full));
    }

    private static IEnumerable<string> Problems(Exception fault) => fault switch
    {
        OptionsValidationException wrong => wrong.Failures,

        // A file of settings that cannot be read: the outer message names it, the innermost says why.
        InvalidDataException => [$"{fault.Message} {fault.GetBaseException().Message}"],
        _ => [fault.Message],
    };
}
