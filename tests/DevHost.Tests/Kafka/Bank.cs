using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>
/// A steady stream of transfers, and one consume-transform-produce application of each client, which books them in one shared
/// <see cref="Ledger"/>. An application that fails is started again. The output has what each one saw, and when.
/// </summary>
internal sealed class Bank : IAsyncDisposable
{
    public const int Partitions = 3;
    public const string Restarted = "has failed, and is started again";

    private const int Accounts = 10;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(100);

    private readonly ITestOutputHelper _output;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, CancellationTokenSource> _running = new(StringComparer.Ordinal);
    private readonly IProducer<Null, string> _feeder;
    private readonly StreamizTeller _streamiz;
    private readonly List<Task> _tasks = [];
    private Task _feeding = Task.CompletedTask;
    private volatile bool _isClosed;
    private int _transfers;

    private Bank(string name, ClientConfig connection, ITestOutputHelper output)
    {
        (Name, Connection, _output, _streamiz) = (name, connection, output, new StreamizTeller(this));
        _feeder = new ProducerBuilder<Null, string>(new ProducerConfig(Config()) { EnableIdempotence = true })
            .SetLogHandler((_, _) => { }).Build();
    }

    /// <summary>How long Confluent's client waits for a transactional call before it reports a timeout and retries.</summary>
    public TimeSpan CallTimeout { get; private init; }

    /// <summary>Begins the names of its topics, groups and transactional ids.</summary>
    public string Name { get; }

    public ClientConfig Connection { get; }

    public string Transfers => $"{Name}-transfers";

    public string Entries => $"{Name}-entries";

    public IEnumerable<string> Applications => _running.Keys.Order(StringComparer.Ordinal);

    /// <summary>No more transfers are sent.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>What a consumer has read that was there all the time.</summary>
    public Ledger Seen { get; } = new();

    /// <summary>The errors that the applications got.</summary>
    public ConcurrentQueue<(string Application, string Error)> Errors { get; } = new();

    public static async Task<Bank> StartAsync(
        string name,
        ClientConfig connection,
        ITestOutputHelper output,
        int callTimeoutSeconds = 10,
        bool onlyConfluent = false,
        ClientConfig? adminConnection = null)
    {
        var bank = new Bank(name, connection, output) { CallTimeout = TimeSpan.FromSeconds(callTimeoutSeconds) };
        using var admin = adminConnection is null
            ? new DependentAdminClientBuilder(bank._feeder.Handle).Build()
            : new AdminClientBuilder(adminConnection).Build();
        await admin.CreateTopicsAsync(
            new[] { bank.Transfers, bank.Entries }.Select(t => new TopicSpecification { Name = t, NumPartitions = Partitions }));
        bank.Start();
        if (!onlyConfluent)
        {
            bank.StartOtherClients();
        }

        return bank;
    }

    /// <summary>A copy of <see cref="Connection"/>.</summary>
    public Dictionary<string, string> Config() => new(Connection, StringComparer.Ordinal);

    public void Log(string line) => _output.WriteLine($"{_clock.Elapsed.TotalSeconds,6:0.0} s  {line}");

    public void Report(string application, string error)
    {
        Errors.Enqueue((application, error));
        Log($"  {application}: {error}");
    }

    /// <summary>Waits until every application has committed a transfer that is sent now.</summary>
    public async Task ProgressAsync(string after)
    {
        var sent = await _feeder.ProduceAsync(Transfers, NextTransfer()).WaitAsync(Timeout);
        await BookedAsync([$"{sent.Partition.Value}@{sent.Offset.Value}"], Applications);
        Log($"all have committed after {after}");
    }

    /// <summary>Ends each application without an abort, as a rule in the middle of a transaction. It is then started again.</summary>
    public Task KillApplicationsAsync() => Task.WhenAll(_running.Values.Select(kill => kill.CancelAsync()));

    /// <summary>Stops the transfers, and checks that each application has booked each one exactly once.</summary>
    /// <param name="isLossless">No record was lost, so that what was read meanwhile and Streamiz's store must be right as well.</param>
    public async Task AuditAsync(bool isLossless)
    {
        _isClosed = true;
        await _feeding;
        Assert.Equal(0, await Task.Run(() => _feeder.Flush(Timeout)));
        var inputs = await Task.Run(() => Read(Transfers, toEnd: true).Select(r => $"{r.Partition.Value}@{r.Offset.Value}").ToList());
        var applications = Applications.ToList();
        await BookedAsync(inputs, applications);

        var stored = new Ledger();
        await ClusterClient.UntilAsync("the transfers are stored", () => Task.Run(ReadStored), Timeout, CancellationToken.None);
        Ledger[] ledgers = isLossless ? [stored, Seen] : [stored];
        var findings = ledgers.SelectMany(l => applications.SelectMany(a => l.Findings(a, inputs))).ToList();
        Log($"{inputs.Count} transfers");
        Assert.True(findings.Count == 0, $"{findings.Count} findings:\n{string.Join('\n', findings.Take(20))}");
        if (isLossless && _running.ContainsKey(StreamizTeller.Name))
        {
            await UntilAsync("Streamiz's store counts each entry once", () =>
                _streamiz.Counted is var counted && counted == 2 * inputs.Count ? null : $"It has {counted} of {2 * inputs.Count}.");
        }

        // What was seen may have been lost since, and not be booked again yet.
        string? ReadStored()
        {
            stored = new Ledger();
            Read(Entries, toEnd: true).ToList().ForEach(r => stored.Add(r.Message.Value));
            return Missing(stored, inputs, applications);
        }
    }

    /// <summary>
    /// After the audit: the application has credited every amount that was sent, once, and each partition of its output follows the order
    /// of each partition of the input.
    /// </summary>
    public async Task AssertCompleteAndOrderedAsync(string application)
    {
        var stored = await Task.Run(() => Read(Entries, toEnd: true).ToList());
        var entries = (
            from entry in stored
            let words = entry.Message.Value.Split(' ', '@')
            where words[0] == application
            select (Input: words[1], Output: entry.Partition, Offset: Number(words[2]), Delta: Number(words[4]))).ToList();

        Assert.Equal(Enumerable.Range(1, _transfers), entries.Select(e => e.Delta).Where(delta => delta > 0).Order());
        Every.Item(entries.GroupBy(e => (e.Input, e.Output), e => e.Offset), offsets => Assert.Equal(offsets.Order(), offsets));

        static int Number(string word) => int.Parse(word, CultureInfo.InvariantCulture);
    }

    public async ValueTask DisposeAsync()
    {
        _isClosed = true;
        await _stop.CancelAsync();

        // Streamiz closes with a commit that has no timeout. Without a cluster, waiting for it would hide the test's own failure.
        var stopping = StopAsync();
        await stopping.WaitAsync(Timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stopping.IsCompleted)
        {
            await stopping;
        }
        else
        {
            Log($"{_tasks.Count(t => !t.IsCompleted)} applications have not stopped, and are left running");
        }

        async Task StopAsync()
        {
            await Task.WhenAll([_feeding, .. _tasks]);
            await _streamiz.EndZombieAsync();
            _feeder.Dispose();
            _stop.Dispose();
        }
    }

    private static Task OnThread(Action run) => Task.Factory.StartNew(run, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static Task UntilAsync(string what, Func<string?> missing) =>
        ClusterClient.UntilAsync(what, () => Task.FromResult(missing()), Timeout, CancellationToken.None);

    private void StartOtherClients()
    {
        string[] arguments = [Connection.BootstrapServers, Name];
        Keep(StreamizTeller.Name, _streamiz.RunAsync);
        Keep("kafkajs", kill => RunAsync("kafkajs", "node", Scripts.Kafkajs("kafkajs-teller.cjs", arguments), kill));
        if (Tools.Has(Tool.Java))
        {
            Keep("java", kill => RunAsync("java", JavaClient.Program, JavaClient.Arguments("JavaTeller.java", arguments), kill));
        }
    }

    private void Start()
    {
        Keep(ConfluentTeller.Name, kill => OnThread(() => ConfluentTeller.Run(this, kill)));
        _feeding = FeedAsync();
        _tasks.Add(OnThread(() =>
        {
            foreach (var entry in Read(Entries, toEnd: false))
            {
                Seen.Add(entry.Message.Value);
            }
        }));
    }

    private void Keep(string application, Func<CancellationToken, Task> runAsync)
    {
        _tasks.Add(KeepAsync());

        async Task KeepAsync()
        {
            while (!_stop.IsCancellationRequested)
            {
                var kill = _running[application] = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
                await runAsync(kill.Token);
                if (!kill.IsCancellationRequested)
                {
                    Report(application, Restarted);
                    await Task.Delay(TimeSpan.FromSeconds(1));
                }
            }
        }
    }

    private async Task RunAsync(string application, string program, string[] arguments, CancellationToken kill)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["KAFKA_PASSWORD"] = Connection.SaslPassword ?? "",
            ["KAFKA_CA_FILE"] = Connection.SslCaLocation ?? "",
        };
        await using var process = ChildProcess.Start(
            new(application, program, arguments, Environment: environment, OnLine: line => Report(application, line)));
        await process.WaitForExitAsync(kill).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await process.KillAsync();
    }

    private async Task FeedAsync()
    {
        using var pace = new PeriodicTimer(Pace);
        while (!_isClosed && await pace.WaitForNextTickAsync())
        {
            _feeder.Produce(Transfers, NextTransfer());
        }
    }

    private Message<Null, string> NextTransfer()
    {
        var number = Interlocked.Increment(ref _transfers);
        return new() { Value = $"{number % Accounts} {(number + 3) % Accounts} {number}" };
    }

    private Task BookedAsync(List<string> transfers, IEnumerable<string> applications) =>
        UntilAsync("the transfers are booked", () => Missing(Seen, transfers, applications));

    private static string? Missing(Ledger ledger, List<string> transfers, IEnumerable<string> applications) =>
        applications.SelectMany(a => transfers.Where(t => !ledger.Has(a, t)).Take(1).Select(t => $"{a} lacks {t}.")).ToList()
            is { Count: > 0 } missing ? string.Join(' ', missing) : null;

    private IEnumerable<ConsumeResult<Ignore, string>> Read(string topic, bool toEnd)
    {
        var config = new ConsumerConfig(Config()) { GroupId = $"{Name}-audit", EnableAutoCommit = false, EnablePartitionEof = toEnd };
        using var consumer = new ConsumerBuilder<Ignore, string>(config).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(Enumerable.Range(0, Partitions).Select(p => new TopicPartitionOffset(topic, p, Offset.Beginning)));
        var (ended, began) = (new HashSet<Partition>(), _clock.Elapsed);
        while (ended.Count < Partitions && !_stop.IsCancellationRequested)
        {
            Assert.False(toEnd && _clock.Elapsed - began > Timeout, $"The end of {topic} was not reached.");
            if (consumer.Consume(Pace) is not { } read)
            {
                continue;
            }

            if (read.IsPartitionEOF)
            {
                ended.Add(read.Partition);
            }
            else
            {
                yield return read;
            }
        }
    }
}
