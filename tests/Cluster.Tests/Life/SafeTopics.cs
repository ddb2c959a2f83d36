namespace Baton.Cluster.Tests.Life;

/// <summary>The topics for which <c>baton rpo 0 --topic</c> has succeeded, and whose losses no promotion excuses.</summary>
internal sealed class SafeTopics
{
    private readonly HashSet<string> _chosen = new(StringComparer.Ordinal);

    /// <summary>Those that every promotion since the last audit had to keep.</summary>
    private string[] _kept = [];

    /// <summary>A primary has had no secondary at some time since the last audit.</summary>
    private bool _wasAlone;

    public void Add(string[] topics) => _chosen.UnionWith(topics);

    public void Remove(string[] topics)
    {
        _chosen.ExceptWith(topics);
        _kept = Array.FindAll(_kept, _chosen.Contains);
    }

    public bool MustKeep(string topic) => _kept.Contains(topic, StringComparer.Ordinal);

    public void OnDetach() => _wasAlone = true;

    /// <param name="isOfSecondary">False for a take-back, which gives up what a cluster without a secondary has written.</param>
    public void OnPromotion(bool isOfSecondary)
    {
        _kept = isOfSecondary && !_wasAlone ? [.. _chosen] : [];
        _wasAlone = true;
    }

    public void OnAudit() => _wasAlone = false;
}
