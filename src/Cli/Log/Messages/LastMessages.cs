using Baton.Core.Http.Messages;

namespace Baton.Cli.Log.Messages;

/// <summary>Merges the last messages of the partitions by time. Each partition's stay in the order of their offsets.</summary>
internal sealed class LastMessages(int count)
{
    private readonly Dictionary<int, DateTimeOffset> _latest = [];
    private List<(DateTimeOffset Order, int Partition, TopicMessage Message)> _kept = [];

    public void Add(int partition, IReadOnlyList<TopicMessage> messages)
    {
        foreach (var message in messages)
        {
            var order = _latest.GetValueOrDefault(partition);
            _latest[partition] = order = message.Timestamp > order ? message.Timestamp : order;
            _kept.Add((order, partition, message));
        }

        _kept = [.. _kept.OrderBy(entry => entry.Order).TakeLast(count)];
    }

    public void PrintTo(MessagePrinter printer) => _kept.ForEach(entry => printer.Print(entry.Partition, entry.Message));
}
