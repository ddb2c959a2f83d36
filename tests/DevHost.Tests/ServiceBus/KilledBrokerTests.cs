using System.Collections.Concurrent;
using Azure.Messaging.ServiceBus;
using Baton.DevHost.Processes;

namespace Baton.DevHost.Tests.ServiceBus;

/// <summary>A broker that dies by SIGKILL while clients send and complete, again and again on the same folder.</summary>
public sealed class KilledBrokerTests : IDisposable
{
    private const string Queue = "routine-reconcile";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-broker-").FullName;
    private readonly ConcurrentDictionary<string, bool> _sent = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _completed = new(StringComparer.Ordinal);

    // Asked for: where the answer died with the broker, the message may be gone or not.
    private readonly ConcurrentDictionary<string, bool> _completing = new(StringComparer.Ordinal);
    private readonly ConcurrentBag<string> _returned = [];
    private int _messages;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Tier(Tier.Nightly)]
    public async Task No_message_that_was_acknowledged_is_lost_and_none_that_was_completed_comes_again()
    {
        for (var kill = 1; kill <= 60; kill++)
        {
            await using var broker = await StartAsync();
            await using var client = Client(broker.ConnectionString);
            using var killed = new CancellationTokenSource();
            Task[] work =
            [
                .. Enumerable.Range(0, 3).Select(_ => SendAsync(client, killed.Token)),
                .. Enumerable.Range(0, 2).Select(_ => ReceiveAsync(client, killed.Token)),
            ];
            var before = _completed.Count;
            while (_completed.Count < before + (37 * kill % 100))
            {
                Every.Item(work, w => Assert.False(w.IsFaulted, $"{w.Exception}"));
                await Task.Delay(1, CancellationToken.None);
            }

            await broker.Process.KillAsync();
            await killed.CancelAsync();
            await Task.WhenAll(work);
        }

        await using var last = await StartAsync();
        await using var reader = Client(last.ConnectionString);
        await DrainAsync(reader);

        Assert.Empty(_returned);
        Assert.Empty(_sent.Keys.Except(_completing.Keys, StringComparer.Ordinal));
        Assert.NotEmpty(_sent);
    }

    private static ServiceBusClient Client(string connectionString)
    {
        var once = new ServiceBusRetryOptions { MaxRetries = 0, TryTimeout = TimeSpan.FromSeconds(10) };
        return new ServiceBusClient(connectionString, new ServiceBusClientOptions { RetryOptions = once });
    }

    private async Task<Broker> StartAsync()
    {
        var program = Path.Combine(AppContext.BaseDirectory, "Baton.BrokerApp.dll");
        var process = ChildProcess.Start(new ChildProcessStart("broker", "dotnet", [program, _folder]));
        var line = await process.WaitForLineAsync(l => l.StartsWith("Endpoint=", StringComparison.Ordinal), Patience, default);
        return new Broker(process, line);
    }

    private async Task SendAsync(ServiceBusClient client, CancellationToken killed)
    {
        await using var sender = client.CreateSender(Queue);
        await RepeatAsync(
            async () =>
            {
                var ids = Enumerable.Range(0, 3).Select(_ => $"{Interlocked.Increment(ref _messages)}").ToList();
                await sender.SendMessagesAsync(ids.Select(id => new ServiceBusMessage(id)), killed);
                ids.ForEach(id => _sent[id] = true);
            },
            killed);
    }

    private async Task ReceiveAsync(ServiceBusClient client, CancellationToken killed)
    {
        var receiver = client.CreateReceiver(Queue);
        await RepeatAsync(() => CompleteOneAsync(receiver, killed), killed);
        try
        {
            await receiver.DisposeAsync();
        }
        catch (TimeoutException)
        {
            // The client waits for a last word of the broker, which is dead.
        }
    }

    private async Task<bool> CompleteOneAsync(ServiceBusReceiver receiver, CancellationToken cancellationToken)
    {
        // Longer than a lock: then nothing that a killed receiver had is still held.
        if (await receiver.ReceiveMessageAsync(TimeSpan.FromSeconds(4), cancellationToken) is not { } message)
        {
            return false;
        }

        var id = message.Body.ToString();
        if (_completed.ContainsKey(id))
        {
            _returned.Add(id);
        }

        _completing[id] = true;
        await receiver.CompleteMessageAsync(message, cancellationToken);
        _completed[id] = true;
        return true;
    }

    private async Task DrainAsync(ServiceBusClient client)
    {
        await using var receiver = client.CreateReceiver(Queue);
        while (await CompleteOneAsync(receiver, CancellationToken.None))
        {
            // There may be more.
        }
    }

    private static async Task RepeatAsync(Func<Task> act, CancellationToken killed)
    {
        try
        {
            while (!killed.IsCancellationRequested)
            {
                await act();
            }
        }
        catch (Exception e) when (e is ServiceBusException or OperationCanceledException or IOException)
        {
            // It was not acknowledged.
        }
    }

    private sealed record Broker(ChildProcess Process, string ConnectionString) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => Process.DisposeAsync();
    }
}
