using System.Globalization;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>
/// The entries that a read_committed consumer has read. A transfer is <c>FROM TO AMOUNT</c>, and is named <c>PARTITION@OFFSET</c>. Each
/// application turns it into two entries <c>APPLICATION TRANSFER ACCOUNT DELTA</c>, with the accounts as keys.
/// </summary>
internal sealed class Ledger
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(string Application, string Transfer), List<int>> _deltas = [];

    public static KeyValuePair<string, string>[] EntriesOf(string application, int partition, long offset, string transfer)
    {
        var words = transfer.Split(' ');
        return [Entry(words[0], $"-{words[2]}"), Entry(words[1], words[2])];

        KeyValuePair<string, string> Entry(string account, string delta) =>
            new(account, $"{application} {partition}@{offset} {account} {delta}");
    }

    public void Add(string entry)
    {
        var words = entry.Split(' ');
        lock (_lock)
        {
            _deltas.TryAdd((words[0], words[1]), []);
            _deltas[(words[0], words[1])].Add(int.Parse(words[3], CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Whether the application has written both entries of the transfer.</summary>
    public bool Has(string application, string transfer)
    {
        lock (_lock)
        {
            return _deltas.GetValueOrDefault((application, transfer))?.Count >= 2;
        }
    }

    /// <summary>Its transfers that change the total or count twice, and the <paramref name="inputs"/> that it lacks.</summary>
    public List<string> Findings(string application, IEnumerable<string> inputs)
    {
        lock (_lock)
        {
            return
            [
                .. from transfer in _deltas.Keys.Where(k => k.Application == application).Select(k => k.Transfer).Union(inputs)
                   let deltas = _deltas.GetValueOrDefault((application, transfer), [])
                   where deltas.Count != 2 || deltas.Sum() != 0
                   select $"{application} has booked transfer {transfer} as [{string.Join(", ", deltas)}]",
            ];
        }
    }
}
