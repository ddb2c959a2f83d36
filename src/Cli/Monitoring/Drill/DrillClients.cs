using System.Globalization;
using System.Text;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Drill;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>
/// Two clients that speak to the gateway as any others do: one writes numbered messages, each when the one before was answered, and one
/// reads them. Neither repeats anything, so an answer that is no success is an error that a client saw.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="channel">Where they write.</param>
/// <param name="drill">Marks their messages.</param>
internal sealed class DrillClients(ClusterApi cluster, string channel, string drill) : IAsyncDisposable
{
    private const int MaxErrorsTold = 5;

    /// <summary>A hundred writes a second at most.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan AfterError = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongestReading = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource<long> _firstLsn = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<long> _acknowledged = [];
    private readonly List<long> _read = [];
    private readonly List<string> _errors = [];
    private readonly string _channel = channel;
    private Task _all = Task.CompletedTask;
    private TimeSpan _longestGap;
    private long _acknowledgedAt;
    private long _lastLsn;
    private long _term;

    /// <summary>The term of the last write that was acknowledged; 0 before the first.</summary>
    public long Term => Locked(() => _term);

    /// <summary>How many writes were acknowledged.</summary>
    public int Acknowledged => Locked(() => _acknowledged.Count);

    /// <summary>The longest time between two of them.</summary>
    public TimeSpan LongestGap => Locked(() => _longestGap);

    /// <summary>How many requests ended in an error.</summary>
    public int Errors => Locked(() => _errors.Count);

    /// <summary>What the first errors said.</summary>
    public IReadOnlyList<string> ErrorsTold => Locked(() => _errors.Distinct(StringComparer.Ordinal).Take(MaxErrorsTold).ToList());

    /// <summary>Begins.</summary>
    public void Start() => _all = Task.WhenAll(WriteAsync(), ReadAsync());

    /// <summary>Stops writing, reads to the end, and compares.</summary>
    public async Task<DrillLog> FinishAsync()
    {
        await _stop.CancelAsync();
        _firstLsn.TrySetResult(0);
        await _all;
        return Locked(() => DrillLog.Of(_acknowledged, _read));
    }

    public async ValueTask DisposeAsync()
    {
        await FinishAsync();
        _stop.Dispose();
    }

    private async Task WriteAsync()
    {
        for (var number = 1L; !_stop.IsCancellationRequested; number++)
        {
            var text = string.Create(CultureInfo.InvariantCulture, $"{drill} {number}");
            var pause = Pause;
            try
            {
                var body = new AppendRequest([new MessageBody(Encoding.UTF8.GetBytes(text))]);
                var route = MessageRoutes.AppendMessages.At(_channel).Sending(body);
                var response = await cluster.GatewayAsync(route, CancellationToken.None);
                Acknowledge(number, response);
            }
            catch (Exception e) when (e is CannotLookException or RefusedException)
            {
                Fail(e);
                pause = AfterError;
            }

            await Task.Delay(pause, Machine.Time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReadAsync()
    {
        var next = await _firstLsn.Task;
        long? stoppedAt = null;
        while (next > 0 && !(_stop.IsCancellationRequested && next > Locked(() => _lastLsn)))
        {
            stoppedAt ??= _stop.IsCancellationRequested ? Machine.Time.GetTimestamp() : null;
            if (stoppedAt is { } since && Machine.Time.GetElapsedTime(since) > LongestReading)
            {
                Locked(() => _errors.Add("The log could not be read to its end."));
                return;
            }

            try
            {
                var route = MessageRoutes.ReadMessages.At(_channel)
                    .With(InQuery.From, next)
                    .With(InQuery.Max, 1000)
                    .With(InQuery.WaitMs, 500);
                var read = await cluster.GatewayAsync(route, CancellationToken.None);
                Locked(() => _read.AddRange(read.Messages.Select(NumberOf).OfType<long>()));
                next = read.NextLsn;
            }
            catch (Exception e) when (e is CannotLookException or RefusedException)
            {
                Fail(e);
                await Task.Delay(AfterError, Machine.Time);
            }
        }
    }

    private void Acknowledge(long number, AppendResponse answer)
    {
        var now = Machine.Time.GetTimestamp();
        lock (_gate)
        {
            var gap = _acknowledgedAt == 0 ? TimeSpan.Zero : Machine.Time.GetElapsedTime(_acknowledgedAt, now);
            _longestGap = gap > _longestGap ? gap : _longestGap;
            (_acknowledgedAt, _lastLsn, _term) = (now, answer.LastLsn, answer.Term);
            _acknowledged.Add(number);
        }

        _firstLsn.TrySetResult(answer.FirstLsn);
    }

    private void Fail(Exception error) => Locked(() => _errors.Add(error.Message));

    // Others may write to the same channel.
    private long? NumberOf(ReadMessage message)
    {
        var text = Encoding.UTF8.GetString(message.Payload);
        return text.StartsWith($"{drill} ", StringComparison.Ordinal)
            && long.TryParse(text.AsSpan(drill.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
    }

    private T Locked<T>(Func<T> look)
    {
        lock (_gate)
        {
            return look();
        }
    }

    private void Locked(Action change)
    {
        lock (_gate)
        {
            change();
        }
    }
}
