using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;

namespace Baton.Core.Tests.Log.Channels;

/// <summary>The real machine of a channel over a list, in place of the storage.</summary>
internal sealed class ListLog(string clusterId, string channel)
{
    private readonly List<WalRecord> _records = [];

    public ChannelMachine Machine { get; private set; } = new(clusterId, channel);

    public IReadOnlyList<WalRecord> Records => _records;

    public Prepared<T> Put<T>(Prepared<T> prepared)
        where T : class
    {
        foreach (var record in prepared.Records)
        {
            _records.Add(record);
            Machine.Apply(Machine.LastLsn + record.Positions, record);
        }

        return prepared;
    }

    /// <summary>A new leader opens the log from a snapshot.</summary>
    public void Reopen()
    {
        var restored = ChannelMachine.TryRestore(clusterId, channel, Machine.EncodeSnapshot(), out var problem);
        Assert.True(restored is not null, problem);
        Assert.Equal(Machine.Describe(), restored.Describe());
        Machine = restored;
    }
}
