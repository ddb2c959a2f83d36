using Baton.DevHost.Clusters;

namespace Baton.Bench.Failover;

/// <summary>What one run of the benchmark is to measure.</summary>
internal sealed record FailoverRun
{
    /// <summary>The goal for the median outage, when a leader dies or goes silent.</summary>
    public const double GoalMs = 1_000;

    /// <summary>Leaders of a topic's partitions killed, frozen and black-holed under a Kafka client, beside etcd.</summary>
    public const string OnlyPartitions = "partitions";

    /// <summary>One leader killed in each of several new clusters. No other run includes it.</summary>
    public const string OnlyFirst = "first";

    /// <summary>Leaders killed, frozen and stopped after minutes of load, with a lagging consumer.</summary>
    public const string OnlyAged = "aged";

    /// <summary>Leaders killed, and nothing else.</summary>
    public const string OnlyKills = "kills";

    /// <summary>Everything that needs real leaders.</summary>
    public const string OnlyLeaders = "leaders";

    /// <summary>Everything that needs none.</summary>
    public const string OnlyStandIns = "stand-ins";

    /// <summary>Leaders killed by SIGKILL. Other things are done in proportion.</summary>
    public required int Kills { get; init; }

    /// <summary>Leaders of partitions frozen by SIGSTOP.</summary>
    public required int Freezes { get; init; }

    /// <summary>Leaders of aged logs stopped by SIGTERM.</summary>
    public required int Stops { get; init; }

    /// <summary>Leaders of aged logs killed soon after they have taken over.</summary>
    public required int SecondKills { get; init; }

    /// <summary>Leaders of partitions black-holed, for each kind of black hole.</summary>
    public required int BlackHoles { get; init; }

    /// <summary>Partitions of the Kafka client's topic.</summary>
    public required int Partitions { get; init; }

    /// <summary>Partitions of the topic with aged logs.</summary>
    public required int AgedPartitions { get; init; }

    /// <summary>The least time under load before a fault with aged logs, and the consumer's lag; zero skips that part.</summary>
    public required TimeSpan Age { get; init; }

    /// <summary>Takes the place of <see cref="Age"/> before the first fault.</summary>
    public required TimeSpan FirstAge { get; init; }

    /// <summary>The made-up past with which aged logs begin; zero for none.</summary>
    public required TimeSpan History { get; init; }

    /// <summary>Where to write the plot of the median kill with aged logs; null for no plot.</summary>
    public required string? PlotFile { get; init; }

    /// <summary>The storage of every part, and pacing and TLS of those with Kafka clients.</summary>
    public required Conditions Conditions { get; init; }

    /// <summary>What is drawn.</summary>
    public required int Seed { get; init; }

    /// <summary>No further round begins after so much time of a part.</summary>
    public required TimeSpan Time { get; init; }

    /// <summary>Routine messages that wait while urgent ones are sent.</summary>
    public required int Routine { get; init; }

    /// <summary>What a client waits at most between two requests.</summary>
    public required int PauseMs { get; init; }

    /// <summary>One of the constants; null measures everything.</summary>
    public required string? Only { get; init; }

    /// <summary>The program etcd; null where there is none.</summary>
    public required string? Etcd { get; init; }

    /// <summary>How far away the storage is in a part of its own; 0 leaves that out.</summary>
    public required int StorageDelayMs { get; init; }

    /// <summary>Where everything is kept that the run needs.</summary>
    public required string Folder { get; init; }

    /// <summary>Says how far the run is.</summary>
    public required Action<string> Say { get; init; }

    /// <summary>Does something again and again, until it was done so many times or the part's time is over.</summary>
    public async Task RepeatAsync(string what, int times, Func<Task> round)
    {
        var clock = System.Diagnostics.Stopwatch.StartNew();
        var done = 0;
        for (; done < times && clock.Elapsed < Time; done++)
        {
            await round();
        }

        Say($"{done} times {what}");
    }
}
