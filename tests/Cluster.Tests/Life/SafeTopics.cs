namespace Baton.Cluster.Tests.Life;

/// <summary>The topics with RPO 0, whose losses no promotion excuses. That holds for what clients were told beside a secondary.</summary>
internal sealed class SafeTopics
{
    /// <summary>Those for which <c>baton rpo 0 --topic</c> has succeeded.</summary>
    private readonly HashSet<string> _chosen = new(StringComparer.Ordinal);

    /// <summary>Those that were chosen at <see cref="_aloneSince"/>.</summary>
    private string[] _kept = [];

    /// <summary>When a primary was first left without a secondary, since the last audit.</summary>
    private TimeSpan? _aloneSince;

    private TimeSpan _chosenKeptUntil = TimeSpan.MaxValue, _allKeptUntil;

    public void Add(string[] topics) => _chosen.UnionWith(topics);

    public void Remove(string[] topics)
    {
        _chosen.ExceptWith(topics);
        _kept = Array.FindAll(_kept, _chosen.Contains);
    }

    /// <summary>Whether the promotions since the last audit had to keep what a client was told of the topic at that time.</summary>
    public bool MustKeep(string topic, TimeSpan at) =>
        at < _allKeptUntil || (at < _chosenKeptUntil && _kept.Contains(topic, StringComparer.Ordinal));

    /// <summary>The whole pair had RPO 0 until that time.</summary>
    public void KeepAllUntil(TimeSpan time) => _allKeptUntil = time;

    public void OnDetach(TimeSpan now)
    {
        if (_aloneSince is null)
        {
            (_aloneSince, _kept) = (now, [.. _chosen]);
        }
    }

    /// <summary>A second promotion, such as a take-back, may give up what the primary has written alone.</summary>
    public void OnPromotion(TimeSpan now)
    {
        _chosenKeptUntil = _aloneSince ?? TimeSpan.MaxValue;
        OnDetach(now);
    }

    public void OnAudit() => (_aloneSince, _kept, _chosenKeptUntil, _allKeptUntil) = (null, [], TimeSpan.MaxValue, TimeSpan.Zero);
}
