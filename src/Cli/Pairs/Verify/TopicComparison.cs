using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Pairs.Verify;

/// <summary>A topic that both clusters have.</summary>
internal sealed record TopicPair(TopicView A, TopicView B)
{
    /// <summary>What Kafka clients call it.</summary>
    public string Name => KafkaNames.Of(A);
}

/// <summary>Compares the topics of two clusters: identity, partition count and configs.</summary>
internal sealed class TopicComparison(VerifyRun run, TopicFilter filter)
{
    private Dictionary<string, TopicView> _a = [with(StringComparer.Ordinal)];
    private Dictionary<string, TopicView> _b = [with(StringComparer.Ordinal)];

    /// <summary>The topics that have differed at every read. One that was equal once, and changed later, is not waited for.</summary>
    private HashSet<string>? _differing;

    /// <summary>The topics to compare that both have.</summary>
    public IReadOnlyList<TopicPair> Pairs =>
        [.. Names.Where(n => _a.ContainsKey(n) && _b.ContainsKey(n)).Select(n => new TopicPair(_a[n], _b[n]))];

    /// <summary>The topics that the filter leaves out.</summary>
    public IReadOnlyList<string> Excluded =>
        [.. _a.Values.Concat(_b.Values).Select(KafkaNames.Of).Where(n => !filter.Matches(n)).Distinct(StringComparer.Ordinal)];

    /// <summary>The differences that stayed.</summary>
    public IEnumerable<Difference> Differences => Names.Where(_differing!.Contains).SelectMany(Of);

    /// <summary>One of the operator's patterns that selects no topic; null if there is none.</summary>
    public string? UnmatchedPattern =>
        run.Topics?.Include.FirstOrDefault(pattern => !Selected.Any(t => new TopicFilter([pattern], []).Matches(KafkaNames.Of(t))));

    private IEnumerable<TopicView> Selected =>
        _a.Values.Concat(_b.Values).Where(t => filter.Matches(KafkaNames.Of(t)) && run.Topics?.Matches(KafkaNames.Of(t)) != false);

    private IEnumerable<string> Names => Selected.Select(t => t.Name).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);

    /// <summary>Reads both lists until they agree, or the time is over.</summary>
    public Task RunAsync(CancellationToken ct) => run.SettleAsync("the topic lists", [this], (_, token) => ReadAsync(token), ct);

    /// <summary>The names of those of <see cref="Pairs"/> that a cluster has deleted or replaced since.</summary>
    public async Task<HashSet<string>> DeletedAsync(CancellationToken ct)
    {
        var (a, b) = await VerifyRun.BothAsync(run.A.TopicsAsync(ct), run.B.TopicsAsync(ct));
        return Pairs.Where(p => IsGone(a, p.A) || IsGone(b, p.B)).Select(p => p.Name).ToHashSet(StringComparer.Ordinal);

        static bool IsGone(Dictionary<string, TopicView> now, TopicView topic) =>
            now.GetValueOrDefault(topic.Name)?.TopicId != topic.TopicId;
    }

    private static TopicOrigin OriginOf(TopicView topic, VerifiedCluster cluster) =>
        topic.Origin ?? new TopicOrigin(cluster.Id, topic.TopicId, topic.CreatedAt);

    private static string Created(TopicOrigin origin) => $"created in {origin.ClusterId} at {InWords.Time(origin.CreatedAt)}";

    private static string Value(TopicView topic, string key) => topic.Config.TryGetValue(key, out var value) ? $"'{value}'" : "not set";

    private async Task<bool> ReadAsync(CancellationToken ct)
    {
        (_a, _b) = await VerifyRun.BothAsync(run.A.TopicsAsync(ct), run.B.TopicsAsync(ct));
        _differing = Names.Where(n => _differing?.Contains(n) != false && Of(n).Any()).ToHashSet(StringComparer.Ordinal);
        return _differing.Count == 0;
    }

    private IEnumerable<Difference> Of(string topic)
    {
        var (a, b) = (_a.GetValueOrDefault(topic), _b.GetValueOrDefault(topic));
        var name = KafkaNames.Of((a ?? b)!);
        if (a is null || b is null)
        {
            yield return new(DifferenceKind.Topic, name, null, $"only {(a is null ? run.B : run.A).Name} has the topic");
            yield break;
        }

        if ((OriginOf(a, run.A), OriginOf(b, run.B)) is var (ofA, ofB) && ofA != ofB)
        {
            yield return new(DifferenceKind.Identity, name, null, $"two topics of one name: {run.Values(Created(ofA), Created(ofB))}");
        }

        if (a.Partitions.Count != b.Partitions.Count)
        {
            yield return new(DifferenceKind.Partitions, name, null, $"partitions: {run.Values(a.Partitions.Count, b.Partitions.Count)}");
        }

        var keys = a.Config.Keys.Union(b.Config.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal);
        foreach (var key in keys.Where(k => Value(a, k) != Value(b, k)))
        {
            var values = run.Values(Value(a, key), Value(b, key));
            yield return new(DifferenceKind.Config, name, null, $"config {key}: {values}") { Config = key };
        }
    }
}
