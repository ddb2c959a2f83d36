using System.Collections.Concurrent;
using System.Globalization;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>What the members of one group have been given.</summary>
internal sealed class GroupReader(string group)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, HashSet<int>> _read = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Writer, int Partition), int> _last = [];
    private int _joins;

    public string Group => group;

    /// <summary>Who reads which partition, where members say it.</summary>
    public ConcurrentDictionary<int, object> Owners { get; } = new();

    /// <summary>Messages that came twice, or out of their writer's order in their partition.</summary>
    public ConcurrentQueue<string> Disorder { get; } = new();

    /// <summary>How often a member was given its share.</summary>
    public int Joins => Volatile.Read(ref _joins);

    public void Joined() => Interlocked.Increment(ref _joins);

    public void Read(int partition, string text)
    {
        var parts = text.Split(':');
        var (writer, number) = (parts[0], int.Parse(parts[1], CultureInfo.InvariantCulture));
        lock (_lock)
        {
            var numbers = _read.GetValueOrDefault(writer) ?? (_read[writer] = []);
            if (!numbers.Add(number) || number < _last.GetValueOrDefault((writer, partition)))
            {
                Disorder.Enqueue($"{group} has read {text} in partition {partition} again, or too late");
            }

            _last[(writer, partition)] = number;
        }
    }

    /// <summary>How many different messages of a writer it has read.</summary>
    public int CountOf(string writer)
    {
        lock (_lock)
        {
            return _read.GetValueOrDefault(writer)?.Count ?? 0;
        }
    }
}
