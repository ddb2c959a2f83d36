namespace Baton.Core.Cluster.Balancing;

/// <summary>
/// Gives each of many channels to one of its candidates so that the loads end as even as they can be: no other choice has a lower maximum, a higher minimum
/// or a smaller difference between them.
/// <para>
/// That is an optimal semi-matching. Greedy first; then, while there is a path from a node to one that leads at least two fewer, along which each node hands a channel to the next,
/// channels are handed on along it. Where no such path is left, nothing can be improved (Harvey, Ladner, Lovász, Tamir: Semi-matchings for bipartite graphs and load balancing). The
/// paths are looked for between nodes, not channels, so that their number and not that of the channels counts.
/// </para>
/// </summary>
internal sealed class LeaderBalance
{
    private const int Unreached = -1;

    private readonly IReadOnlyList<int[]> _candidates;
    private readonly int[] _load;
    private readonly int[] _chosen;
    private readonly List<int>[] _on;
    private readonly int[,] _edges;

    private LeaderBalance(IReadOnlyList<int> load, IReadOnlyList<int[]> candidates)
    {
        _candidates = candidates;
        _load = [.. load];
        _chosen = new int[candidates.Count];
        _on = [.. load.Select(_ => new List<int>())];
        _edges = new int[load.Count, load.Count];
    }

    /// <summary>The node of each channel. The same input has the same answer.</summary>
    /// <param name="load">Per node, what it leads besides.</param>
    /// <param name="candidates">Per channel its candidates, rising, at least one. Earlier nodes win ties.</param>
    public static IReadOnlyList<int> Choose(IReadOnlyList<int> load, IReadOnlyList<int[]> candidates)
    {
        var balance = new LeaderBalance(load, candidates);
        balance.Fill();
        balance.Even();
        return balance._chosen;
    }

    /// <summary>The same for channels that have a leader. Where every node is a candidate, only the surplus moves.</summary>
    /// <param name="load">Per node, what it leads besides.</param>
    /// <param name="candidates">Per channel its candidates, rising, with its leader among them. Earlier channels move first.</param>
    /// <param name="leaders">Per channel its leader.</param>
    public static IReadOnlyList<int> Rebalance(IReadOnlyList<int> load, IReadOnlyList<int[]> candidates, IReadOnlyList<int> leaders)
    {
        var balance = new LeaderBalance(load, candidates);
        for (var channel = candidates.Count - 1; channel >= 0; channel--)
        {
            balance.Give(channel, leaders[channel]);
        }

        balance.Even();
        return balance._chosen;
    }

    // Those with least choice first: that leaves little to improve.
    private void Fill()
    {
        foreach (var channel in Enumerable.Range(0, _candidates.Count).OrderBy(c => _candidates[c].Length))
        {
            Give(channel, LeastLoaded(_candidates[channel]));
        }
    }

    private int LeastLoaded(int[] candidates)
    {
        var least = candidates[0];
        foreach (var node in candidates)
        {
            least = _load[node] < _load[least] ? node : least;
        }

        return least;
    }

    // One channel at a time: a batch could overfill its target, and a rebalance would then move more leaders than it must.
    private void Even()
    {
        var left = Enumerable.Range(0, _load.Length).ToList();
        var cameFrom = new int[_load.Length];
        while (left.Count > 0)
        {
            var from = left.MaxBy(n => _load[n]);
            if (Search(from, left, cameFrom) is { } end)
            {
                for (var to = end; to != from; to = cameFrom[to])
                {
                    Give(Take(cameFrom[to], to), to);
                }
            }
            else
            {
                // All nodes within reach of the fullest lead as many as it, or one fewer, and no path leads out of them.
                left.RemoveAll(n => cameFrom[n] != Unreached);
            }
        }
    }

    // Breadth first: the emptiest of the nearest nodes that lead at least two fewer, if any. cameFrom receives the paths.
    private int? Search(int from, List<int> among, int[] cameFrom)
    {
        Array.Fill(cameFrom, Unreached);
        cameFrom[from] = from;
        for (List<int> level = [from]; level.Count > 0;)
        {
            var next = new List<int>();
            var emptiest = from;
            foreach (var node in level)
            {
                foreach (var other in among)
                {
                    if (cameFrom[other] == Unreached && _edges[node, other] > 0)
                    {
                        cameFrom[other] = node;
                        next.Add(other);
                        emptiest = _load[other] < _load[emptiest] ? other : emptiest;
                    }
                }
            }

            if (_load[emptiest] <= _load[from] - 2)
            {
                return emptiest;
            }

            level = next;
        }

        return null;
    }

    // The latest that can go: what greed gave out first stays.
    private int Take(int from, int to)
    {
        var at = _on[from].FindLastIndex(c => Array.BinarySearch(_candidates[c], to) >= 0);
        var channel = _on[from][at];
        _on[from].RemoveAt(at);
        _load[from]--;
        foreach (var other in _candidates[channel])
        {
            _edges[from, other]--;
        }

        return channel;
    }

    private void Give(int channel, int to)
    {
        _chosen[channel] = to;
        _on[to].Add(channel);
        _load[to]++;
        foreach (var other in _candidates[channel])
        {
            _edges[to, other]++;
        }
    }
}
