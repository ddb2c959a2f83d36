using System.Collections.Concurrent;
using Baton.DevHost.Processes;
using Baton.DevHost.Tests.EndToEnd;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>A producer that reports the outcome of each message. Its topics have one partition. Sends may be concurrent.</summary>
internal interface IReportingProducer : IAsyncDisposable
{
    /// <summary>Hands the messages to the client together. Each outcome is an offset, or the client's name for an error.</summary>
    public Task<string[]> SendAsync(params (string Topic, string Value)[] messages);
}

/// <summary>One of Confluent.Kafka.</summary>
internal sealed class ConfluentProducer(IProducer<byte[]?, byte[]?> producer) : IReportingProducer
{
    public Task<string[]> SendAsync(params (string Topic, string Value)[] messages) => Task.WhenAll(messages.Select(async message =>
    {
        try
        {
            return $"{(await producer.ProduceAsync(message.Topic, Clients.Message(message.Value))).Offset.Value}";
        }
        catch (KafkaException e)
        {
            return $"{e.Error.Code}";
        }
    }));

    public async ValueTask DisposeAsync() => await Task.Run(producer.Dispose);
}

/// <summary>
/// One that is a program. It reads calls such as <c>ID send TOPIC=VALUE TOPIC=VALUE</c>, and prints <c>done ID OUTCOME OUTCOME</c>.
/// </summary>
internal sealed class ScriptProducer : IReportingProducer
{
    /// <summary>The outcome of <c>begin</c> and <c>commit</c> without an error.</summary>
    public const string Ok = "ok";

    private readonly ConcurrentDictionary<string, TaskCompletionSource<string[]>> _calls = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _input = new(1);
    private readonly ChildProcess _process;
    private readonly Task _exit;
    private int _lastId;

    private ScriptProducer(string name, string program, string[] arguments, string? caFile = null, string? password = null)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["KAFKA_CA_FILE"] = caFile ?? "",
            ["KAFKA_PASSWORD"] = password ?? "",
        };
        _process = ChildProcess.Start(new(name, program, arguments, Environment: environment, OnLine: Take));
        _exit = _process.WaitForExitAsync(CancellationToken.None);
    }

    /// <summary>The <paramref name="kind"/> is plain, idempotent or transactional.</summary>
    public static ScriptProducer Kafkajs(string servers, string kind, string? caFile = null, string? password = null) =>
        new($"kafkajs {kind}", "node", Scripts.Kafkajs("kafkajs-producer.cjs", servers, kind), caFile, password);

    public static ScriptProducer Python(string servers, string? caFile = null, params string[] settings) =>
        new("kafka-python", Tools.Python, [Scripts.PathOf("python-producer.py"), servers, .. settings], caFile);

    public static ScriptProducer Java(string servers, params string[] settings) =>
        new("Java", JavaClient.Program, JavaClient.Arguments("JavaProducer.java", [servers, .. settings]));

    public Task<string[]> SendAsync(params (string Topic, string Value)[] messages) =>
        ExchangeAsync($"send {string.Join(' ', messages.Select(m => $"{m.Topic}={m.Value}"))}");

    /// <summary>The outcome of a call without arguments.</summary>
    public async Task<string> CallAsync(string verb) => (await ExchangeAsync(verb)).Single();

    public async ValueTask DisposeAsync()
    {
        await _process.KillAsync();
        await _exit;
        await _process.DisposeAsync();
        _input.Dispose();
    }

    private async Task<string[]> ExchangeAsync(string call)
    {
        var id = $"{Interlocked.Increment(ref _lastId)}";
        var done = _calls[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await _input.WaitAsync();
        try
        {
            await _process.SayAsync($"{id} {call}", CancellationToken.None);
        }
        finally
        {
            _input.Release();
        }

        await Task.WhenAny(done.Task, _exit).WaitAsync(OneCluster.Patience);
        return done.Task.IsCompleted
            ? await done.Task
            : throw new InvalidOperationException($"{_process.Name} has exited:\n{_process.LastLines()}");
    }

    private void Take(string line)
    {
        if (line.Split(' ') is ["done", var id, .. var outcomes] && _calls.TryRemove(id, out var call))
        {
            call.SetResult(outcomes);
        }
    }
}
