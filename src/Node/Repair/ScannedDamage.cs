using System.Collections.Concurrent;
using Baton.Node.Log.Channels;

namespace Baton.Node.Repair;

/// <summary>What the last scan of each channel has found. It holds for one term, because the next leader may repair it.</summary>
internal sealed class ScannedDamage(ChannelTable channels)
{
    private readonly ConcurrentDictionary<string, (long Term, string Damage)> _found = new(StringComparer.Ordinal);

    /// <summary>Notes a scan's result; <paramref name="damage"/> is null if the log is whole.</summary>
    public void Note(string channel, string? damage)
    {
        foreach (var (name, found) in _found.Where(f => f.Key == channel || channels.Find(f.Key)?.Term != f.Value.Term))
        {
            _found.TryRemove(KeyValuePair.Create(name, found));
        }

        if (damage is not null && channels.Find(channel) is { } led)
        {
            _found[channel] = (led.Term, damage);
        }
    }

    public string? Of(LedChannel led) => _found.TryGetValue(led.Name, out var found) && found.Term == led.Term ? found.Damage : null;
}
