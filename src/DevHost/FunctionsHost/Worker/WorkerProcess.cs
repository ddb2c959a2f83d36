using System.Net.Sockets;
using Baton.DevHost.Clusters;
using Baton.DevHost.FunctionsHost.Worker.Rpc;
using Baton.DevHost.Processes;
using Baton.DevHost.Surroundings;

namespace Baton.DevHost.FunctionsHost.Worker;

/// <summary>One run of the app's worker process, from its start to its end.</summary>
internal sealed class WorkerProcess : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ConnectPause = TimeSpan.FromMilliseconds(10);
    private readonly ChildProcess _process;
    private readonly TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private WorkerProcess(ChildProcess process, WorkerStream stream)
    {
        _process = process;
        Stream = stream;
        Ended = EndAsync();
    }

    public WorkerStream Stream { get; }

    /// <summary>Its own web server, for HTTP functions.</summary>
    public string HttpAddress { get; private set; } = string.Empty;

    public IReadOnlyList<FunctionMetadata> Functions { get; private set; } = [];

    public int Id => _process.Id;

    /// <summary>Completes with its exit code.</summary>
    public Task<int> Ended { get; }

    /// <summary>Completes when nobody is sent to it any more.</summary>
    public Task Replaced => _replaced.Task;

    /// <summary>Starts the app and waits until it takes calls.</summary>
    /// <exception cref="InvalidFunctionAppException">It does not start; the message has its last words.</exception>
    public static async Task<WorkerProcess> StartAsync(
        string app, AppSettings settings, WorkerDoor door, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var id = Guid.NewGuid().ToString();
        var stream = new WorkerStream(log => loggers.CreateLogger(log.Category).Log(
            (LogLevel)log.Level, "{Message}", log.Exception is { } fault ? $"{log.Message} {fault.Message}" : log.Message));
        var here = door.ExpectAsync(id, stream);
        var worker = new WorkerProcess(Start(app, settings, door.Address, id, loggers.CreateLogger("App")), stream);
        try
        {
            var prepared = PrepareAsync();
            var first = await Task.WhenAny(prepared, worker.Ended).WaitAsync(StartTimeout, cancellationToken);
            if (first == worker.Ended)
            {
                throw new InvalidFunctionAppException(
                    $"The function app {app} exited during startup. Its last output:\n{worker._process.LastLines()}");
            }

            await prepared;
            return worker;
        }
        catch (Exception e)
        {
            await worker.DisposeAsync();
            throw e is TimeoutException or WorkerProcessExitException
                ? new InvalidFunctionAppException(
                    $"The function app {app} did not start within {StartTimeout.TotalSeconds:0} s. "
                        + $"Its last output:\n{worker._process.LastLines()}",
                    e)
                : e;
        }

        async Task PrepareAsync()
        {
            await here.WaitAsync(cancellationToken);
            await worker.PrepareAsync(app, cancellationToken);
        }
    }

    /// <summary>SIGKILL, and waits until it is gone.</summary>
    public async Task KillAsync()
    {
        if (!Ended.IsCompleted)
        {
            await _process.KillAsync();
        }

        await Ended;
    }

    /// <summary>No further call is sent to it.</summary>
    public void IsReplaced() => _replaced.TrySetResult();

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static ChildProcess Start(string app, AppSettings settings, string address, string id, ILogger logger)
    {
        var appRoot = Path.GetDirectoryName(app)!;
        var environment = new Dictionary<string, string>(settings.Own, StringComparer.Ordinal)
        {
            ["FUNCTIONS_APPLICATION_DIRECTORY"] = appRoot,
            ["FUNCTIONS_WORKER_RUNTIME"] = "dotnet-isolated",
            [Lifeline.Variable] = "true",
        };
        return ChildProcess.Start(new ChildProcessStart(
            "function app",
            BuiltApps.Dotnet,
            [
                app,
                "--functions-uri", address,
                "--functions-worker-id", id,
                "--functions-request-id", id,
                "--functions-grpc-max-message-length", int.MaxValue.ToString(System.Globalization.CultureInfo.InvariantCulture),
            ],
            appRoot,
            ServerEnvironment.Current.With(environment),
            OnLine: line => logger.LogInformation("{Line}", line),
            OnErrorLine: line => logger.LogError("{Line}", line),
            InheritsEnvironment: false));
    }

    private async Task PrepareAsync(string app, CancellationToken cancellationToken)
    {
        var appRoot = Path.GetDirectoryName(app)!;
        var init = await Stream.AskAsync(
            new StreamingMessage
            {
                WorkerInitRequest = new WorkerInitRequest
                {
                    HostVersion = "4.1037.0",
                    WorkerDirectory = appRoot,
                    FunctionAppDirectory = appRoot,
                },
            },
            cancellationToken);
        var capabilities = init.WorkerInitResponse.Capabilities;
        HttpAddress = capabilities.TryGetValue("HttpUri", out var address)
            ? address.Replace("localhost", "127.0.0.1", StringComparison.Ordinal)
            : throw new InvalidFunctionAppException(
                $"The function app {app} has no web server: call ConfigureFunctionsWebApplication in it.");
        var metadata = await Stream.AskAsync(
            new StreamingMessage { FunctionsMetadataRequest = new FunctionsMetadataRequest { FunctionAppDirectory = appRoot } },
            cancellationToken);
        Functions = metadata.FunctionMetadataResponse.Functions;
        var loaded = await Task.WhenAll(Functions.Select(f => Stream.AskAsync(
            new StreamingMessage { FunctionLoadRequest = new FunctionLoadRequest { FunctionId = f.FunctionId, Metadata = f } },
            cancellationToken)));
        if (loaded.FirstOrDefault(l => l.FunctionLoadResponse.Result.Status != Outcome.Types.Status.Success) is { } failed)
        {
            throw new InvalidFunctionAppException(
                $"A function of {app} failed to load: {failed.FunctionLoadResponse.Result.Exception?.Message}");
        }

        await ListensAsync(new Uri(HttpAddress), cancellationToken);
    }

    private static async Task ListensAsync(Uri address, CancellationToken cancellationToken)
    {
        while (true)
        {
            using var probe = new TcpClient();
            try
            {
                await probe.ConnectAsync(address.Host, address.Port, cancellationToken);
                return;
            }
            catch (SocketException)
            {
                await Task.Delay(ConnectPause, cancellationToken);
            }
        }
    }

    private async Task<int> EndAsync()
    {
        await _process.WaitForExitAsync(CancellationToken.None);
        Stream.Close();
        return _process.ExitCode;
    }
}
