using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Promotion;
using Baton.Cli.Promotion.Witness;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Text;
using Baton.Core.Runtime.Time;

namespace Baton.Cli.Pairs;

/// <summary><c>attach</c>: makes another cluster the secondary of this one.</summary>
internal static class AttachCommand
{
    private static readonly TimeSpan PreviewTimeout = TimeSpan.FromSeconds(30);

    private static readonly Argument<string> Other = new("cluster") { Description = "The other cluster, by its name in `baton clusters`." };

    private static readonly Option<string[]> Include = new("--include")
    {
        Description = "Mirror only topics that match this pattern, such as 'orders*'. May be repeated. "
            + "Default: the current patterns, or all topics.",
    };

    private static readonly Option<string[]> Exclude = new("--exclude")
    {
        Description = "Do not mirror topics that match this pattern. May be repeated.",
    };

    private static readonly Option<Func<DateTimeOffset, DateTimeOffset>?> Since = SinceOption.Create(
        "Leave out older records, except in topics that are compacted or chosen for RPO 0, and in partitions that the other cluster "
        + "has begun to copy.");

    private static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Only show how much there is to copy, and how long that takes.",
    };

    private static readonly Option<bool> RotateTokens = new("--rotate-tokens")
    {
        Description = "Replace both clusters' tokens in the configuration with the replicationSecret of their secrets files.",
    };

    private static readonly Option<bool> Discard = new("--discard")
    {
        Description = "Attach it even if this cluster is superseded, or lacks records that the other has acknowledged. "
            + "Those are set aside for `baton salvage`.",
    };

    public static Command Create() => ClusterCommand.Create(
        "attach",
        "Attach another cluster as a secondary that mirrors this one's topics, offsets and channels: "
        + "a new cluster, or a former primary that is back.",
        RunAsync,
        Other,
        Include,
        Exclude,
        Since,
        DryRun,
        RotateTokens,
        Discard,
        WitnessCommand.Ignore,
        ClusterCommand.Reason,
        Confirmation.Yes);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        await OverrideRisk.WarnAsync(asked);
        using var other = new ClusterApi(NamedCluster.Of(asked.Parsed.GetValue(Other)!)) { Reason = asked.Cluster.Reason };
        var both = await Task.WhenAll(
            AttachedCluster.ReadAsync(asked.Cluster, cancellationToken), AttachedCluster.ReadAsync(other, cancellationToken));
        var mine = both[0];
        var theirs = both[1];
        if (CommandRules.CheckAttach(mine.View, theirs.View, asked.Parsed.GetValue(Discard)) is { } refusal)
        {
            throw new RefusedException(Printable.Plain(refusal));
        }

        var rotates = asked.Parsed.GetValue(RotateTokens);
        if (rotates && new[] { mine, theirs }.FirstOrDefault(c => c.Api.Cluster.Secrets.ReplicationSecret is null) is { } without)
        {
            throw new RefusedException($"--rotate-tokens needs the replicationSecret of {without.Id}: connect it with a secrets file.");
        }

        var topics = TopicsOf(asked, mine, theirs);
        var conversion = PairConversion.Describe(mine, theirs);
        var status = await ClusterSight.MirrorAsync(asked.Cluster, mine.View, cancellationToken);
        mine = mine with { SyncPatterns = status?.SyncTopics?.Patterns ?? [] };
        if (IncompleteTopicsWarning.BeforeFailback(status, mine.View, theirs.Id, topics) is { } warning)
        {
            asked.Say(warning);
        }

        var since = asked.Parsed.GetValue(Since)?.Invoke(asked.Cluster.Now) ?? mine.View.Configuration?.SinceOf(theirs.Id);
        if (asked.Parsed.GetValue(DryRun))
        {
            var preview = await PreviewAsync(asked, mine, theirs, topics, since, cancellationToken);
            asked.Print(preview, () => asked.Output.Line("Dry run: nothing was changed."));
            return ExitCode.Clean;
        }

        if (!rotates && !asked.Json)
        {
            await TryPreviewAsync(asked, mine, theirs, topics, since, cancellationToken);
        }

        if (mine.SyncPatterns.Count > 0 && theirs.View.Role != ClusterRole.Secondary)
        {
            asked.Say($"Writes to {InWords.Few(mine.SyncPatterns)} have RPO 0, and will wait until {theirs.Id} has caught up.");
        }

        if (mine.View.Suspended is { } suspended)
        {
            asked.Say($"To restore when {theirs.Id} has caught up: {Suspension.Parts(suspended)}. Writes do not wait for the copy.");
        }

        if (!await Confirmation.AskAsync(asked, theirs.Id, TopicsInWords(mine, theirs, topics) + conversion, cancellationToken))
        {
            return ExitCode.Wrong;
        }

        return await AttachAsync(asked, mine, theirs, topics, since, cancellationToken);
    }

    private static async Task<AttachPreview> PreviewAsync(
        Asked asked, AttachedCluster mine, AttachedCluster theirs, TopicFilter topics, DateTimeOffset? since, CancellationToken ct)
    {
        var preview = await AttachPreview.ReadAsync(mine, theirs, topics, since, ct);
        foreach (var line in preview.Describe(theirs.Id))
        {
            asked.Say(line);
        }

        return preview;
    }

    // An attach needs only the control planes, and the preview also needs gateways or nodes.
    private static async Task TryPreviewAsync(
        Asked asked, AttachedCluster mine, AttachedCluster theirs, TopicFilter topics, DateTimeOffset? since, CancellationToken ct)
    {
        using var limit = new Deadline(PreviewTimeout, Machine.Time, ct);
        try
        {
            await PreviewAsync(asked, mine, theirs, topics, since, limit.Token);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            asked.Say($"To copy: unknown. {(e is OperationCanceledException ? "The nodes did not respond in time." : e.Message)}");
            if (UnmirroredTopics.Describe(topics) is { } notMirrored)
            {
                asked.Say(notMirrored);
            }
        }
    }

    private static async Task<int> AttachAsync(
        Asked asked, AttachedCluster mine, AttachedCluster theirs, TopicFilter topics, DateTimeOffset? since,
        CancellationToken cancellationToken)
    {
        var rotates = asked.Parsed.GetValue(RotateTokens);
        (mine, theirs) = await PrepareAsync(asked, mine, theirs, cancellationToken);

        // To the other one first: a former primary must have become a secondary before this one sends to it.
        // One that follows already gets the configuration from here, and would wait for that.
        var order = new UpdateReplicateConfigurationRequest(Configuration(mine, theirs, topics, since))
        {
            RotateTokens = rotates,
            IgnoreWitness = asked.Parsed.GetValue(WitnessCommand.Ignore),
        };
        await ConfigureSecondaryAsync(asked, mine, theirs, order, cancellationToken);
        var suspended = await ScheduleRestoreAsync(mine, theirs, cancellationToken);
        var answer = await ConfigurationChange.ApplyAsync(asked, order, cancellationToken);
        if (rotates && theirs.View.Role == ClusterRole.Secondary)
        {
            // A secondary responds when the configuration has arrived. Until then it sends the old token.
            await ConfigurationChange.ApplyAsync(asked with { Cluster = theirs.Api }, order, cancellationToken);
        }

        var status = await MirrorWait.UntilConnectedAsync(asked, theirs.Id, cancellationToken);
        string[] restored = suspended is null ? [] : [await Suspension.AwaitRestoredAsync(asked, suspended, cancellationToken)];
        asked.Print(answer, () =>
        {
            foreach (var note in Notes(mine, theirs, status).Concat(restored))
            {
                asked.Output.Line(Printable.Plain(note));
            }

            asked.Output.Line(Printable.Plain($"{theirs.Id} follows {mine.Id}. `baton status` shows the lag."));
        });
        return ExitCode.Clean;
    }

    // The secondary gets the same value, since it may become the primary first. A former primary may have one that was dropped here.
    private static async Task<SuspendedProtection?> ScheduleRestoreAsync(AttachedCluster mine, AttachedCluster theirs, CancellationToken ct)
    {
        var due = mine.View.Suspended is { } suspended ? suspended with { IsRestoring = true } : null;
        if (due is not null)
        {
            await Suspension.SetAsync(mine.Api, due, ct);
        }

        var there = await theirs.Api.CallAsync(PairRoutes.ReadReplicateConfiguration, ct);
        if (there.Suspended != due && !await Suspension.TryCopyAsync(theirs.Api, due ?? new(), ct))
        {
            await ExitCode.SayAsync(Printable.Plain(
                $"Cluster {theirs.Id} has not stored what is to be restored. If you promote it, check `baton rpo` after the failback."));
        }

        return due;
    }

    private static async Task ConfigureSecondaryAsync(
        Asked asked, AttachedCluster mine, AttachedCluster theirs, UpdateReplicateConfigurationRequest request, CancellationToken ct)
    {
        var (there, follows) = (asked with { Cluster = theirs.Api }, theirs.View.Role == ClusterRole.Secondary);
        if (follows && asked.Parsed.GetValue(Since) is not null)
        {
            // It gets the configuration by replication, where it cannot reject one that it is too old for.
            await theirs.Api.ConfigureAsync(request with { DryRun = true }, ct);
        }

        if (asked.Parsed.GetValue(Discard))
        {
            var consent = (follows ? new UpdateReplicateConfigurationRequest(theirs.View.Configuration) : request) with { Discard = true };
            if (mine.View.Superseded is { By: var successor })
            {
                // Only a configuration without the successor ends the supersession. It overrides the witness, which names that cluster.
                await theirs.Api.ConfigureAsync(consent with { DryRun = true }, ct);
                var alone = DetachCommand.Without(mine.View.Configuration!, mine.Id, successor);
                await ConfigurationChange.ApplyAsync(asked, new(alone) { IgnoreWitness = true }, ct);
            }

            await ConfigurationChange.ApplyAsync(there, consent, ct);

            // This cluster asks the other's nodes next. A status request makes them hear the consent first.
            await theirs.Api.CallAsync(PairRoutes.ReadMirror, ct);
        }
        else if (!follows)
        {
            // A refusal here must come before the other cluster waits for this one.
            await asked.Cluster.ConfigureAsync(request with { DryRun = true }, ct);
            await ConfigurationChange.ApplyAsync(there, request, ct);
        }
    }

    private static TopicFilter TopicsOf(Asked asked, AttachedCluster mine, AttachedCluster theirs)
    {
        var (include, exclude) = (asked.Parsed.GetValue(Include) ?? [], asked.Parsed.GetValue(Exclude) ?? []);
        var topics = include.Length + exclude.Length > 0
            ? new TopicFilter(include.Length > 0 ? include : TopicFilter.All.Include, exclude)
            : mine.View.Configuration?.Topics ?? theirs.View.Configuration?.Topics ?? TopicFilter.All;
        return topics.Check() is { } wrong ? throw new RefusedException(Printable.Plain(wrong.Detail)) : topics;
    }

    private static string TopicsInWords(AttachedCluster mine, AttachedCluster theirs, TopicFilter topics) =>
        $"{theirs.Id} will mirror the topics of {mine.Id} ({topics}), its consumer groups and its other channels, and "
        + "reject client writes to them."
        + (theirs.View.Role != ClusterRole.Secondary || theirs.View.Configuration?.Topics is null
            ? $" Records of those topics that only {theirs.Id} has are set aside for `baton salvage`."
                + (theirs.View.Role == ClusterRole.Primary
                    ? " Salvage them first: retention may erase those older than Mirror:RetainRetiredMs, a week by default."
                    : "")
                + $" Users and ACLs of {mine.Id}, once it has any, replace those of {theirs.Id}."
            : "")
        + (mine.View.Configuration?.MaxLagMs is null ? ""
            : mine.View.Configuration is { MaxLagMs: 0, Witness: not null }
                ? $" Until {theirs.Id} has caught up, writes may wait, and there is no automatic promotion."
            : $" Writes wait until {theirs.Id} has caught up, unless you run `baton rpo off` first.");

    /// <summary>Ends a replication of listed partitions, and gives both clusters as many channels without a topic, at least one.</summary>
    private static async Task<(AttachedCluster Mine, AttachedCluster Theirs)> PrepareAsync(
        Asked asked, AttachedCluster mine, AttachedCluster theirs, CancellationToken cancellationToken)
    {
        (mine, theirs) = await PairConversion.DetachAsync(asked, mine, theirs, cancellationToken);

        // The configuration travels on these channels.
        var count = Math.Max(1, Math.Max(mine.Plain.Count, theirs.Plain.Count));
        return (await mine.WithPlainChannelsAsync(count, cancellationToken), await theirs.WithPlainChannelsAsync(count, cancellationToken));
    }

    private static ReplicateConfiguration Configuration(
        AttachedCluster mine, AttachedCluster theirs, TopicFilter topics, DateTimeOffset? since)
    {
        var paired = ChannelPairing.Pair(mine.Side(), theirs.Side());
        var others = (mine.View.Configuration?.Clusters ?? []).OfType<ReplicateCluster>()
            .Where(c => c.ClusterId != mine.Id && c.ClusterId != theirs.Id);
        ReplicateCluster[] clusters =
        [
            mine.Entry([.. paired.Select(pair => pair.From)], withKafka: true),
            .. mine.Known is null ? [] : others,
            theirs.Entry([.. paired.Select(pair => pair.To)], withKafka: true),
        ];
        var edges = clusters.Skip(1).Select(c => new ReplicateEdge(mine.Id, c.ClusterId)
        {
            Since = c.ClusterId == theirs.Id ? since : mine.View.Configuration?.SinceOf(c.ClusterId),
        });
        return new ReplicateConfiguration(clusters, new ReplicateTopology([.. edges]))
        {
            Topics = topics,
            MaxLagMs = mine.View.Configuration?.MaxLagMs,

            // Undoing a promotion detaches first, which ends the witness.
            Witness = mine.View.Superseded is not null ? null : mine.View.Configuration?.Witness,
        };
    }

    private static IEnumerable<string> Notes(AttachedCluster mine, AttachedCluster theirs, MirrorStatus status)
    {
        yield return $"Mirroring {Lines.Count(status.TopicCount, "topic")} with {Lines.Count(status.PartitionCount, "partition")}"
            + (status.ExcludedCount > 0 ? $"; {status.ExcludedCount} excluded." : ".");
        foreach (var problem in status.Problems)
        {
            yield return $"Not complete yet: {problem}";
        }

        foreach (var finding in SyncTopicsText.Findings(status, theirs.Id))
        {
            yield return SyncTopicsText.Line(finding);
        }

        if (new[] { mine, theirs }.Where(c => (c.Kafka ?? c.Known?.Kafka) is null).ToList() is [var without])
        {
            yield return $"Kafka clients are not redirected to {without.Id}, since its gateway reported no Kafka address. "
                + "Connect it with --gateway, and attach again.";
        }

        if (ClusterSecrets.Token is null && mine.Api.Cluster.Secrets.ClientSecret is { } secret
            && theirs.Api.Cluster.Secrets.ClientSecret is { } another && secret != another)
        {
            yield return "Authenticated clients can switch clusters only if both have the same Cluster:ClientSecret, and these differ.";
        }

        if ((mine.View.Configuration?.MaxLagMs ?? mine.View.Suspended?.MaxLagMs) is null
            && theirs.View.Configuration?.MaxLagMs is { } before)
        {
            yield return $"The lag limit is off. `baton rpo {before}` sets it again.";
        }

        if (status.Witness is null && mine.View.Suspended?.Witness is null
            && (mine.View.Configuration?.Witness ?? theirs.View.Configuration?.Witness) is { } witness)
        {
            yield return $"The pair no longer has its witness, {witness.Uri}. `baton witness set` sets it again.";
        }
    }
}
