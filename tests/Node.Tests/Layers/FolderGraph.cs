namespace Baton.Node.Tests.Layers;

internal sealed record FolderEdge(string From, string To)
{
    public override string ToString() => $"{From} -> {To}";
}

/// <summary>The dependencies among folders, each with the references that cause it. A folder and its subfolder count as two.</summary>
internal sealed class FolderGraph(IEnumerable<Reference> references)
{
    private readonly ILookup<FolderEdge, Reference> _references =
        references.Where(r => r.From.Folder != r.To.Folder).ToLookup(r => new FolderEdge(r.From.Folder, r.To.Folder));

    public IEnumerable<Reference> References => _references.SelectMany(group => group);

    public IEnumerable<FolderEdge> Edges => _references.Select(group => group.Key);

    /// <summary>The edges whose target leads back to their source.</summary>
    public FolderEdge[] EdgesOnCycles()
    {
        var targets = Edges.ToLookup(edge => edge.From, edge => edge.To);
        return [.. Edges.Where(edge => ReachableFrom(edge.To, targets).Contains(edge.From))];
    }

    /// <summary>Lists each edge with its references. The edge with the fewest comes first, as it is the easiest to cut.</summary>
    public string Describe(IEnumerable<FolderEdge> edges)
    {
        var lines = new List<string>();
        foreach (var edge in edges.OrderBy(e => _references[e].Count()).ThenBy(e => e.ToString(), StringComparer.Ordinal))
        {
            lines.Add(edge.ToString());
            lines.AddRange(_references[edge].Select(reference => $"    {reference}").Order(StringComparer.Ordinal));
        }

        return string.Join('\n', lines);
    }

    private static HashSet<string> ReachableFrom(string start, ILookup<string, string> targets)
    {
        HashSet<string> reached = [start];
        var pending = new Stack<string>(reached);
        while (pending.TryPop(out var folder))
        {
            foreach (var target in targets[folder])
            {
                if (reached.Add(target))
                {
                    pending.Push(target);
                }
            }
        }

        return reached;
    }
}
