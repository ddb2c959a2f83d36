using Baton.Cli.Kafka;
using Baton.Cli.Runtime.Text;
using Baton.Core.Metadata;

namespace Baton.Cli.Log.Import;

/// <summary>Copies topics, either up to where the source ends now, or until their cutover.</summary>
internal sealed class ImportRun : IAsyncDisposable
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(5);

    private readonly ImportSession _session;
    private readonly Copier _copier;
    private readonly ImportProgress _progress;

    /// <summary>A topic is taken up once, so that one whose import is aborted meanwhile is not created again.</summary>
    private readonly HashSet<string> _seen = new(StringComparer.Ordinal);

    private readonly Dictionary<string, TopicView> _importing = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _skipped = new(StringComparer.Ordinal);

    public ImportRun(ImportSession session)
    {
        (_session, _copier) = (session, new Copier(session));
        _progress = new ImportProgress(session.Asked, _copier);
    }

    public IReadOnlyCollection<PartitionCopy> Partitions => _copier.Partitions;

    public long CopiedBytes => _copier.CopiedBytes;

    /// <summary>The topics that cannot be imported, each with the reason.</summary>
    public IReadOnlyDictionary<string, string> Skipped => _skipped;

    public bool HasProblems => _skipped.Count > 0 || Partitions.Any(p => p is { Problem: not null, HasEnded: false });

    /// <summary>Creates or updates these topics in Baton, and finds where their copies continue. Returns them as they are then.</summary>
    public async Task<ImportPlan> AddAsync(ImportPlan plan, CancellationToken ct)
    {
        var applied = await plan.ApplyAsync(_session, ct);
        foreach (var topic in applied.Topics)
        {
            _seen.Add(topic.Name);
            if (topic is { Problem: null, Target: { } target })
            {
                _importing[topic.Name] = target;
            }
            else if (topic.Problem is { } problem && _skipped.TryAdd(topic.Name, problem) && !_session.IsDryRun)
            {
                await ExitCode.SayAsync(Printable.Plain($"Cannot import {topic.Name}: {topic.Problem}."));
            }
        }

        await _copier.AddAsync(applied, ct);
        return applied;
    }

    /// <summary>Copies what was committed when the partitions were added, or about <paramref name="maxBytes"/> of it.</summary>
    public async Task CatchUpAsync(CancellationToken ct, long maxBytes = long.MaxValue)
    {
        if (_session.IsDryRun)
        {
            // Only a fetch shows whether the user may read a partition, also one that has nothing to copy yet.
            await _copier.StepAsync(_ => true, ct);
        }

        var (copied, movedAt) = (0m, Machine.Time.GetTimestamp());
        while (CopiedBytes < maxBytes
            && Partitions.Where(p => p is { IsActive: true, IsBeforeGoal: true }).ToList() is { Count: > 0 } behind)
        {
            if (Partitions.Sum(p => (decimal)p.Copied) is var now && now != copied)
            {
                (copied, movedAt) = (now, Machine.Time.GetTimestamp());
            }

            // The margin lets a call that has used up its retries report its own failure.
            if (Machine.Time.GetElapsedTime(movedAt) > 2 * ImportSession.Timeout)
            {
                behind.ForEach(p => p.Stop($"the source returns nothing at offset {p.Next.Offset}, although it ends at {p.Source.End}"));
            }

            await _copier.StepAsync(p => p.IsBeforeGoal, ct);
            await ReportAsync(isLast: false);
        }

        await _copier.FlushAsync(ct);
        await ReportAsync(isLast: true);
    }

    /// <summary>Follows the source, also its new topics and partitions, until every partition has been cut over or has stopped.</summary>
    public async Task FollowAsync(CancellationToken ct)
    {
        _session.Retries.IsFollowing = true;
        var refreshedAt = Machine.Time.GetTimestamp();
        while (Partitions.Any(p => p.IsActive))
        {
            try
            {
                await _copier.StepAsync(_ => true, ct);
                await _progress.ReportAsync();
                if (Machine.Time.GetElapsedTime(refreshedAt) >= RefreshInterval)
                {
                    await RefreshAsync(ct);
                    refreshedAt = Machine.Time.GetTimestamp();
                }
            }
            catch (SourceException e) when (e.IsTransient)
            {
                // The source's client has retried for a while. The source may have been shut down after a cutover.
                await ExitCode.SayAsync(Printable.Plain($"{e.Message} Retrying."));
                await NoticeEndsAsync([.. _importing.Keys], ct);
            }
        }

        await _copier.FlushAsync(ct);
        await NoticeEndsAsync([.. _importing.Keys], ct);
        if (Partitions.Any(p => !p.HasEnded))
        {
            await _progress.ReportAsync(isLast: true);
        }
    }

    public ValueTask DisposeAsync() => _copier.DisposeAsync();

    private async Task ReportAsync(bool isLast)
    {
        if (_session.IsDryRun)
        {
            _progress.ReportDryRun();
        }
        else
        {
            await _progress.ReportAsync(isLast);
        }
    }

    private async Task RefreshAsync(CancellationToken ct)
    {
        var plan = await ImportPlan.ReadAsync(_session, ct);
        var unchanged = plan.Topics.Where(t => t.IsImporting && t.Target!.TopicId == _importing.GetValueOrDefault(t.Name)?.TopicId)
            .ToList();
        await NoticeEndsAsync([.. _importing.Keys.Except(unchanged.Select(t => t.Name), StringComparer.Ordinal)], ct);

        // A topic that is missing is left to the fetch: a broker that has just started may not list it.
        foreach (var topic in unchanged.Where(t => t is { Source: not null, Problem: not null }))
        {
            Partitions.Where(p => p.Id.Topic == topic.Name).ToList().ForEach(p => p.Stop(topic.Problem!));
        }

        var known = Partitions.CountBy(p => p.Id.Topic, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);
        var grown = unchanged.Where(t =>
            t.Problem is null && t.Source!.PartitionCount > known.GetValueOrDefault(t.Name) && !_skipped.ContainsKey(t.Name));
        var added = plan with { Topics = [.. grown, .. plan.Topics.Where(t => !_seen.Contains(t.Name))] };
        if (added.Topics.Count > 0)
        {
            foreach (var topic in (await AddAsync(await added.WithConfigsAsync(_session, ct), ct)).Usable)
            {
                _session.Asked.Say($"Importing {topic.Name}, which now has {Lines.Count(topic.Source!.PartitionCount, "partition")}.");
            }
        }
    }

    /// <summary>Ends the copies of those of these topics that have been cut over or deleted.</summary>
    private async Task NoticeEndsAsync(List<string> names, CancellationToken ct)
    {
        if (names.Count == 0)
        {
            return;
        }

        var topics = (await _session.Target.TopicsAsync(ct)).Topics.ToDictionary(topic => topic.TopicId);
        foreach (var name in names)
        {
            var topic = topics.GetValueOrDefault(_importing[name].TopicId);
            if (topic is null || !topic.Lifecycle().IsFilling)
            {
                _importing.Remove(name);
                Partitions.Where(p => p.Id.Topic == name).ToList().ForEach(p => p.HasEnded = true);
                _session.Asked.Say(topic is null
                    ? $"The import of {name} has ended: the topic was deleted in Baton."
                    : $"The import of {KafkaNames.Of(topic)} has ended: the topic is writable.");
            }
        }
    }
}
