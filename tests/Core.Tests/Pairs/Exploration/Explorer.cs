using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>A property that does not hold, and the shortest sequence of steps that breaks it.</summary>
internal sealed record Finding(string Property, IReadOnlyList<string> Steps)
{
    public override string ToString() => $"Broken: {Property}.\n{string.Join('\n', Steps.Select(step => $"  {step}"))}";
}

/// <summary>
/// Visits every state of a pair, breadth first, that at most <c>depth</c> commands lead to. A rotated secret and an automatic promotion
/// count as commands. All other steps are free, in any number and order.
/// </summary>
internal sealed class Explorer
{
    public const string LegalEvents = "no step applies an event that its role rejects";

    private readonly Model _model;
    private readonly Outcomes _outcomes;
    private readonly Dictionary<World, int> _fewestCommands = [];

    public Explorer(Rules rules)
    {
        _model = new Model(rules);
        _outcomes = new Outcomes(_model, rules);
    }

    public int StateCount => _fewestCommands.Count;

    /// <summary>The first finding for each broken property, until there is one for <paramref name="stopAt"/>.</summary>
    /// <param name="start">See <see cref="Starts"/>. The pair comes to rest after each command.</param>
    /// <param name="depth">The most commands after that.</param>
    /// <param name="stopAt">A property; null to visit every state.</param>
    public IReadOnlyList<Finding> Explore(string start, int depth, string? stopAt = null)
    {
        var first = start.Split(", ", StringSplitOptions.RemoveEmptyEntries).Aggregate(
            _outcomes.AtRest(Model.Attached())!,
            (world, command) => _outcomes.AtRest(_model.Commands(world).Single(step => step.Name == $"baton {command}").Next)!);
        var findings = new Dictionary<string, Finding>(StringComparer.Ordinal);
        var queue = new Queue<Visit>([new Visit(null, "at first", first, 0)]);
        _fewestCommands[first] = 0;
        while (queue.TryDequeue(out var visit) && (stopAt is null || !findings.ContainsKey(stopAt)))
        {
            if (Expand(visit, depth, queue) is { } broken)
            {
                findings.TryAdd(broken, new Finding(broken, visit.Trace()));
            }
        }

        return [.. findings.Values];
    }

    /// <summary>Checks a state, and queues those that follow it. Returns the property that it breaks.</summary>
    private string? Expand(Visit visit, int depth, Queue<Visit> queue)
    {
        var world = visit.World;
        try
        {
            if ((Checks.Of(world) ?? _outcomes.Of(world)) is { } broken)
            {
                return broken;
            }

            var steps = _model.Automatic(world);
            foreach (var step in visit.Commands < depth ? steps.Concat(_model.Commands(world)).Concat(Model.Rotations(world)) : steps)
            {
                var commands = visit.Commands + (step.IsCommand ? 1 : 0);
                if (commands <= depth && commands < _fewestCommands.GetValueOrDefault(step.Next, int.MaxValue))
                {
                    _fewestCommands[step.Next] = commands;
                    queue.Enqueue(new Visit(visit, step.Name, step.Next, commands));
                }
            }

            // The state itself is sound, so those behind it are explored either way.
            return _outcomes.EitherSurvives(world) ? null : Outcomes.Survives;
        }
        catch (ApiException e)
        {
            return $"{LegalEvents} ({e.Message})";
        }
    }

    private sealed record Visit(Visit? Before, string Step, World World, int Commands)
    {
        public List<string> Trace() => [.. Before?.Trace() ?? [], $"{Step,-52} {World}"];
    }
}
