using System.Runtime.CompilerServices;
using Baton.Storage.Wal;

namespace Baton.Node.Messages;

/// <summary>
/// Reads a log through for clients that ask for one piece after the other. Between two pieces a read rests for a moment, with what it has
/// fetched ahead: the next piece would else begin with a look for its place.
/// </summary>
/// <param name="begin">Begins a read of a channel, from one LSN through another, which is durable.</param>
/// <param name="time">The clock.</param>
internal sealed class RestingReads(Func<string, long, long, CancellationToken, IAsyncEnumerable<WalEntry>> begin, TimeProvider time)
{
    /// <summary>At most: each has a batch and a range in memory, and its share of what readers fetch ahead.</summary>
    public const int Most = 32;

    /// <summary>How long a read rests at most.</summary>
    public static readonly TimeSpan Rest = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly List<Resting> _resting = [];

    /// <summary>The records from the one that holds <paramref name="fromLsn"/> on.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="term">The term at which it is led: what another leader has read is not gone on with.</param>
    /// <param name="fromLsn">The first LSN wanted.</param>
    /// <param name="throughLsn">The last one, which is durable.</param>
    /// <param name="ct">Ends it.</param>
    /// <param name="pass">The last compacted segment. A read that began under another would give records that are removed.</param>
    public async IAsyncEnumerable<WalEntry> ReadAsync(
        string channel, long term, long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct, WalSegment? pass = null)
    {
        var read = Take(channel, term, fromLsn, pass) ?? new OpenRead(begin, channel, term, fromLsn, throughLsn) { Pass = pass };
        try
        {
            while (await read.MoveAsync(fromLsn, throughLsn, ct) is { } entry)
            {
                yield return entry;
                fromLsn = entry.Lsn + 1;
            }
        }
        finally
        {
            await RestAsync(read);
        }
    }

    private OpenRead? Take(string channel, long term, long fromLsn, WalSegment? pass)
    {
        lock (_lock)
        {
            var at = _resting.FindIndex(r => r.Read.GoesOnAt(channel, term, fromLsn) && r.Read.Pass == pass);
            if (at < 0)
            {
                return null;
            }

            var read = _resting[at].Read;
            _resting.RemoveAt(at);
            return read;
        }
    }

    private async ValueTask RestAsync(OpenRead read)
    {
        if (!read.MayGoOn)
        {
            await read.DisposeAsync();
            return;
        }

        var resting = new Resting(read);
        Resting? oldest = null;
        lock (_lock)
        {
            _resting.Add(resting);
            if (_resting.Count > Most)
            {
                oldest = _resting[0];
                _resting.RemoveAt(0);
            }
        }

        if (oldest is not null)
        {
            await oldest.Read.DisposeAsync();
        }

        _ = EndAsync(resting);
    }

    private async Task EndAsync(Resting resting)
    {
        await Task.Delay(Rest, time);
        bool isStillThere;
        lock (_lock)
        {
            isStillThere = _resting.Remove(resting);
        }

        if (isStillThere)
        {
            await resting.Read.DisposeAsync();
        }
    }

    /// <summary>One rest of a read, which may have many.</summary>
    private sealed class Resting(OpenRead read)
    {
        public OpenRead Read => read;
    }

    /// <summary>A read that is under way, or rests. One caller at a time.</summary>
    private sealed class OpenRead : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly Func<string, long, long, CancellationToken, IAsyncEnumerable<WalEntry>> _begin;
        private readonly string _channel;
        private readonly long _term;
        private IAsyncEnumerator<WalEntry> _entries;
        private long _throughLsn;
        private WalEntry? _last;
        private bool _isBroken;

        public OpenRead(
            Func<string, long, long, CancellationToken, IAsyncEnumerable<WalEntry>> begin,
            string channel,
            long term,
            long fromLsn,
            long throughLsn)
        {
            (_begin, _channel, _term, _throughLsn) = (begin, channel, term, throughLsn);
            _entries = begin(channel, fromLsn, throughLsn, _stop.Token).GetAsyncEnumerator(CancellationToken.None);
        }

        public WalSegment? Pass { get; init; }

        /// <summary>There may be more behind what it has given.</summary>
        public bool MayGoOn => !_isBroken && !_stop.IsCancellationRequested && _last is { } last && last.Lsn < _throughLsn;

        /// <summary>Whether the record that holds an LSN is the one that it gave last, or comes next.</summary>
        public bool GoesOnAt(string channel, long term, long lsn) =>
            _channel == channel && _term == term && _last is { } last && lsn >= last.FirstLsn && lsn <= last.Lsn + 1;

        /// <summary>
        /// The record that holds <paramref name="fromLsn"/>; null where it ends behind <paramref name="throughLsn"/>, or is not there.
        /// </summary>
        public async ValueTask<WalEntry?> MoveAsync(long fromLsn, long throughLsn, CancellationToken ct)
        {
            // A caller that had no room for it asks for it again.
            if (_last is not { } last || last.Lsn < fromLsn)
            {
                _isBroken = true;
                using (ct.UnsafeRegister(static s => ((CancellationTokenSource)s!).Cancel(), _stop))
                {
                    if (!await MoveNextAsync(fromLsn, throughLsn))
                    {
                        return null;
                    }
                }

                _last = last = _entries.Current;
                _isBroken = false;
            }

            return last.Lsn <= throughLsn ? last : null;
        }

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await _entries.DisposeAsync();
            _stop.Dispose();
        }

        private async ValueTask<bool> MoveNextAsync(long fromLsn, long throughLsn)
        {
            while (!await _entries.MoveNextAsync())
            {
                // It was begun when the log was shorter.
                if (_throughLsn >= throughLsn)
                {
                    return false;
                }

                await _entries.DisposeAsync();
                _throughLsn = throughLsn;
                _entries = _begin(_channel, fromLsn, throughLsn, _stop.Token).GetAsyncEnumerator(CancellationToken.None);
            }

            return true;
        }
    }
}
