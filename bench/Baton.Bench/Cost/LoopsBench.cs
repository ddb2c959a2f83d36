using System.CommandLine;
using System.Diagnostics;
using Baton.Bench.Idle;
using Baton.Bench.Kafka;
using Baton.Bench.Promotion;
using Baton.DevHost.Clusters;
using Confluent.Kafka;
using Spectre.Console;

namespace Baton.Bench.Cost;

/// <summary>The loops of an application that waits for each response, with Confluent.Kafka's defaults.</summary>
internal sealed class LoopsBench(ReplicatedTopic topic, CallCounter counter, CostPlan plan, CancellationToken ct)
{
    private const int BurstSends = 1_000;
    private const int InputMessages = 30_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly TopicPartition Input = new(ReplicatedTopic.Name, 0), Output = new(ReplicatedTopic.Name, 1);
    private static readonly Message<Null, byte[]> Message = new() { Value = new byte[KafkaBench.MessageBytes] };

    private readonly Table _table = new Table().Border(TableBorder.Markdown)
        .AddColumns("step", "median", "p99", "journal writes of a step", "blob writes a second");

    public static Command Command()
    {
        var seconds = WholeNumber.Option("--seconds", "Seconds that each loop is measured", 1, 60, () => 10);
        var quiet = WholeNumber.Option("--quiet", "Seconds without load before the burst of sends", 0, 3_600, () => 60);
        var command = new Command("loops", "Latency of an awaited send, a commit, a transaction and an exactly-once step, one at a time.")
        {
            seconds, quiet,
        };
        var conditions = ConditionsOptions.AddTo(command, isPaced: true);
        command.SetAction(async (parsed, ct) =>
        {
            var counted = TimeSpan.FromSeconds(parsed.GetValue(seconds));
            var plan = new CostPlan(conditions.Read(parsed).Paced(), null, 0, 1, TimeSpan.FromSeconds(3), counted, Console.WriteLine);
            var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
            try
            {
                await RunAsync(folder, plan, TimeSpan.FromSeconds(parsed.GetValue(quiet)), ct);
            }
            finally
            {
                Directory.Delete(folder, recursive: true);
            }
        });
        return command;
    }

    private static async Task RunAsync(string folder, CostPlan plan, TimeSpan quiet, CancellationToken ct)
    {
        var storageLog = Path.Combine(folder, "requests");
        Environment.SetEnvironmentVariable(IdleBench.StorageLogVariable, storageLog);
        await using var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, plan.Conditions.Storage, ct);
        var topic = await ReplicatedTopic.StartAsync(machine, "a", partitions: 2, o => plan.Apply(machine, o), ct);
        try
        {
            await new LoopsBench(topic, new CallCounter(topic.Cluster, storageLog), plan, ct).MeasureAllAsync(quiet);
        }
        finally
        {
            await topic.Cluster.KillEverythingAsync();
        }

        Console.WriteLine($"{plan.Conditions}, librdkafka {Library.VersionString}, {DateTimeOffset.UtcNow:yyyy-MM-dd}");
    }

    private async Task MeasureAllAsync(TimeSpan quiet)
    {
        using var producer = NewProducer(new() { EnableIdempotence = true });
        var small = new Message<Null, byte[]> { Value = new byte[100] };
        await Task.WhenAll(Enumerable.Range(0, InputMessages).Select(_ => producer.ProduceAsync(Input, small, ct)));
        plan.Say($"Waiting {quiet.TotalSeconds} s without load …");
        await Task.Delay(quiet, ct);
        await CountAsync($"an awaited send, after {quiet.TotalSeconds} quiet seconds", SendAsync, samples => samples.Count < BurstSends);
        await MeasureAsync("an awaited send", SendAsync);

        using var consumer = new ConsumerBuilder<Null, byte[]>(new ConsumerConfig(topic.ClientConfig())
        {
            GroupId = "loops",
            EnableAutoCommit = false,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        }).Build();
        consumer.Assign(Input);
        await MeasureAsync("a commit", () => ClientThread.RunAsync(() => consumer.Commit(consumer.Consume(ct))));

        using var transactional = NewProducer(new() { TransactionalId = "loops" });
        transactional.InitTransactions(Timeout);
        await MeasureAsync("a transaction", () => ClientThread.RunAsync(() => Transact(consumed: null)));
        await MeasureAsync("an exactly-once step", () => ClientThread.RunAsync(() => Transact(consumer.Consume(ct))));
        AnsiConsole.Write(_table);

        Task SendAsync() => producer.ProduceAsync(Output, Message, ct);

        void Transact(ConsumeResult<Null, byte[]>? consumed)
        {
            transactional.BeginTransaction();
            transactional.Produce(Output, Message);
            if (consumed is not null)
            {
                transactional.SendOffsetsToTransaction([new(Input, consumed.Offset + 1)], consumer.ConsumerGroupMetadata, Timeout);
            }

            transactional.CommitTransaction(Timeout);
        }
    }

    private IProducer<Null, byte[]> NewProducer(ProducerConfig config) =>
        new ProducerBuilder<Null, byte[]>(topic.ClientConfig().Concat(config)).Build();

    private async Task MeasureAsync(string name, Func<Task> stepAsync)
    {
        plan.Say($"Measuring {name} …");
        for (var warm = Task.WhenAll(Task.Delay(plan.WarmUp, ct), SavedBudget.SpendAsync(counter, plan.Conditions, ct)); !warm.IsCompleted;)
        {
            await stepAsync();
        }

        var clock = Stopwatch.StartNew();
        await CountAsync(name, stepAsync, _ => clock.Elapsed < plan.Counted);
    }

    private async Task CountAsync(string name, Func<Task> stepAsync, Func<Samples, bool> goesOn)
    {
        var (samples, began) = (new Samples(), DateTimeOffset.UtcNow);
        while (goesOn(samples))
        {
            await samples.TimeAsync(stepAsync);
        }

        var calls = await counter.StorageCallsAsync(began, DateTimeOffset.UtcNow, ct);
        var bill = new StorageBill(calls, partitions: 1, 0);
        _table.AddRow(
            name,
            $"{samples.Median:0} ms",
            $"{samples.Percentile(0.99):0} ms",
            $"{bill.Blocks * calls.Elapsed.TotalSeconds / samples.Count:0.0}",
            $"{bill.CountedWrites:0.0}");
    }
}
