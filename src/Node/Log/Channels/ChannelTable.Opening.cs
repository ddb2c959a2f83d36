using System.Diagnostics.CodeAnalysis;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Telemetry;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Channels;

/// <content>Opening, by order or because the assignments say so.</content>
[SuppressMessage("Design", "CA1001", Justification = "A token source without a timer or a wait handle holds nothing to dispose.")]
internal sealed partial class ChannelTable
{
    /// <summary>Tries to lead a channel last this many times <c>Node:OpenGiveUpMs</c> before this node joins again for a new term: the time in which its report should have moved the channel on.</summary>
    private const int RejoinAfterGiveUps = 3;

    /// <summary>Before that, the report is repeated without the queue.</summary>
    private const double RepeatAfterGiveUps = 1.5;

    /// <summary>Channels of an order whose opening is traced: a node may take over ten thousand.</summary>
    private const int MostTraced = 32;

    private static readonly TimeSpan FollowerWait = TimeSpan.FromMinutes(1);

    /// <summary>How long a run of a background job yields to openings.</summary>
    private static readonly TimeSpan MaxYield = TimeSpan.FromSeconds(5);

    /// <summary>Only an opening that succeeds signals its end.</summary>
    private static readonly TimeSpan OpeningCheck = TimeSpan.FromSeconds(1);

    // Bounded by the calls that links admit.
    private readonly TermWaits _followers = new(int.MaxValue, time);

    // What was ordered before a CloseAllAsync must not be opened after it.
    private CancellationTokenSource _lifetime = new();

    /// <summary>Opens a channel by order.</summary>
    /// <exception cref="ApiException">Conflict where the term is not above every term seen.</exception>
    public Task<LedChannel> OpenAsync(string channel, long term)
    {
        ThrowIfSeen(SlotOf(channel), channel, term);
        return orders.RunAsync(async () =>
        {
            var slot = await EnterAsync(channel);
            try
            {
                ThrowIfSeen(slot, channel, term);
                return await OpenInTurnAsync(slot, channel, term, CancellationToken.None);
            }
            finally
            {
                slot.Turn.Release();
            }
        });
    }

    /// <summary>Opens, behind the caller's back, what the assignments say that this node should lead and does not.</summary>
    /// <param name="assignments">What the cluster's state says.</param>
    /// <param name="trace">The failover since the last assignments, where one is traced.</param>
    public void Follow(IReadOnlyList<Assignment> assignments, string? trace = null)
    {
        ChannelAtTerm[] assigned = [.. assignments.Where(IsToLead).Select(a => new ChannelAtTerm(a.Channel, a.Term))];
        Order(assigned, trace);
        foreach (var (channel, term) in assigned)
        {
            if (SlotOf(channel) is var slot && slot.HalfOpenedTerm == term
                && time.GetElapsedTime(slot.FailedSince) >= RejoinAfterGiveUps * GiveUp)
            {
                // Told of it, the control plane has found nobody else to lead it, or was not reached: only a new term makes this node lead it.
                RaiseTrouble($"channel {channel} failed to open after this node claimed term {term}");
            }
        }
    }

    /// <summary>Opens, behind the caller's back, those of the channels that were not seen at their terms. Returns how many are news.</summary>
    /// <param name="channels">The channels.</param>
    /// <param name="trace">The span that has them opened, where that is traced.</param>
    public int Order(IReadOnlyList<ChannelAtTerm> channels, string? trace = null)
    {
        var news = new HashSet<string>(StringComparer.Ordinal);
        var lifetime = Volatile.Read(ref _lifetime).Token;
        foreach (var (channel, term) in channels)
        {
            var traced = news.Count < MostTraced ? trace : null;
            if (term > TermSeen(channel) && orders.Add(channel, term, (_, at) => OpenBehindAsync(channel, at, traced, lifetime)))
            {
                news.Add(channel);
            }
        }

        return news.Count;
    }

    /// <summary>Repeats the report of the channels that this node cannot lead and still should, if another node could take them.</summary>
    public void ReportUnmoved(IReadOnlyList<Assignment> assignments)
    {
        if (cluster.Known?.Nodes.Values.Count(n => n.IsLive) > 1)
        {
            cannotLead.Repeat([.. assignments.Where(IsUnmoved).Select(a => new ChannelAtTerm(a.Channel, a.Term))]);
        }

        bool IsUnmoved(Assignment assigned) => IsToLead(assigned) && _slots.TryGetValue(assigned.Channel, out var slot)
            && slot.FailedTerm == assigned.Term && time.GetElapsedTime(slot.FailedSince) >= RepeatAfterGiveUps * GiveUp;
    }

    /// <summary>The cause of a failure is gone. If the channel is still closed by it, it gets a new term, here or elsewhere.</summary>
    public async Task RetryAsync(string channel, ChannelFailure failure, string reason)
    {
        var slot = await EnterAsync(channel);
        try
        {
            if (ReferenceEquals(slot.Failure, failure))
            {
                AskForTerm(slot, channel, slot.SeenTerm, reason);
            }
        }
        finally
        {
            slot.Turn.Release();
        }
    }

    /// <summary>Lets openings and waiting clients go first, for work that grows with the channels and that no client waits for.</summary>
    public async Task YieldToClientsAsync(CancellationToken ct)
    {
        await orders.Idle.WaitAsync(MaxYield, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
        await clientWaits.YieldAsync(ct);
    }

    /// <summary>Opens nothing more that was ordered and has not been begun.</summary>
    public void TakeNothingOn()
    {
        Interlocked.Exchange(ref _lifetime, new CancellationTokenSource()).Cancel();
        orders.Clear();
    }

    /// <summary>Waits, for <c>Node:OpenWaitMs</c> at most, until the channel was opened here at <paramref name="term"/> or above, or that has failed, or it is seen to be another's.</summary>
    /// <exception cref="OperationCanceledException"><paramref name="ct"/> has ended it.</exception>
    public Task WaitForTermAsync(string channel, long term, CancellationToken ct) =>
        waits.WaitAsync(channel, term, TimeSpan.FromMilliseconds(settings.Value.OpenWaitMs), () => TermSeen(channel) >= term, ct);

    /// <summary>Waits as long as the channel is being opened here and that has not failed, for a caller with a deadline.</summary>
    public async Task WaitWhileOpeningAsync(string channel, long term, CancellationToken deadline)
    {
        while (!IsOver())
        {
            await _followers.WaitAsync(channel, term, OpeningCheck, IsOver, deadline);
        }

        bool IsOver() => !IsOpening(channel, term) || TermSeen(channel) >= term || _slots.GetValueOrDefault(channel)?.FailedTerm >= term;
    }

    /// <summary>Waits until this node leads the channel at <paramref name="term"/> or above, through any failed opening.</summary>
    public async Task<LedChannel> OpenedAsync(string channel, long term, CancellationToken ct)
    {
        LedChannel? led;
        while ((led = Find(channel, term)) is null)
        {
            await _followers.WaitAsync(channel, term, FollowerWait, () => Find(channel, term) is not null, ct);
        }

        return led;
    }

    private TimeSpan GiveUp => TimeSpan.FromMilliseconds(settings.Value.OpenGiveUpMs);

    private static bool IsToLead(Assignment assignment) => string.Equals(assignment.Role, Assignments.Leader, StringComparison.Ordinal);

    private static void ThrowIfSeen(ChannelSlot slot, string channel, long term)
    {
        if (term <= slot.SeenTerm)
        {
            throw new ApiException(ApiErrorCode.Conflict, $"channel {channel} was seen at term {slot.SeenTerm}: term {term} is not above it");
        }
    }

    private ChannelSlot SlotOf(string channel) => _slots.GetOrAdd(channel, static _ => new ChannelSlot());

    private async Task OpenBehindAsync(string channel, long term, string? trace, CancellationToken lifetime)
    {
        using var span = FailoverTrace.Continue("Opening", trace)?.SetTag("baton.channel", channel).SetTag("baton.term", term);
        var slot = await EnterAsync(channel);
        try
        {
            if (term > slot.SeenTerm && !lifetime.IsCancellationRequested)
            {
                await OpenInTurnAsync(slot, channel, term, lifetime);
            }
        }
        catch (OperationCanceledException) when (lifetime.IsCancellationRequested)
        {
            // The node leaves or joins again, and either gives the channel a new term.
        }
        catch (ApiException e)
        {
            LogNotOpened(log, channel, term, e.Message);
        }
        catch (Exception e)
        {
            // Closing what was open at a lower term failed, which its own log has more of; the next beat orders it again.
            LogOpenFailed(log, e, channel, term);
        }
        finally
        {
            slot.Turn.Release();
        }
    }

    private async Task<LedChannel> OpenInTurnAsync(ChannelSlot slot, string channel, long term, CancellationToken withdrawn)
    {
        var since = time.GetTimestamp();
        try
        {
            await slot.CloseCurrentAsync();
            var led = await OpenOrNoteFailureAsync(slot, channel, term, withdrawn);
            _hasLed = true;
            slot.ForgetFailure();
            cannotLead.Withdraw(channel);

            // Before the term: who sees the term finds the channel.
            slot.Current = led;
            slot.SeenTerm = term;
            slot.Watch = WatchAsync(slot, led);
            _followers.Settled(channel, term);
            _opened.Pulse();
            return led;
        }
        catch (WalTermRefusedException e)
        {
            slot.SeenTerm = Math.Max(slot.SeenTerm, e.CurrentTerm);
            if (e.CurrentTerm == term && slot.FailedTerm == term)
            {
                // An earlier try of our own took the term in the manifest and then failed: nobody can lead at it any more, and no further try is made.
                slot.HalfOpenedTerm = term;
                cannotLead.Add(channel, term, "it claimed the term in the manifest and then failed to open the log");
            }

            throw new ApiException(ApiErrorCode.Conflict, $"channel {channel} has been opened at term {e.CurrentTerm}: term {term} is not above it");
        }
        catch (WalFencedException)
        {
            slot.SeenTerm = term;
            throw new ApiException(ApiErrorCode.Conflict, $"channel {channel} was opened by another node while this one opened it at term {term}");
        }
        catch (Exception e) when (e is WalDamagedException or InvalidDataException)
        {
            // No term repairs a damaged log, and no other node: trying again would only take the node's other channels with it.
            slot.SeenTerm = term;
            LogDamaged(log, e, channel, term);
            throw new ApiException(ApiErrorCode.Internal, $"the log of channel {channel} is damaged: run `baton repair`");
        }
        catch (Exception e) when (e is not OperationCanceledException || !withdrawn.IsCancellationRequested)
        {
            slot.Failed(term, since);
            LogOpenFailed(log, e, channel, term);
            if (time.GetElapsedTime(slot.FailedSince) >= GiveUp)
            {
                cannotLead.Add(channel, term, "this node cannot open the channel's log");
            }

            throw new ApiException(ApiErrorCode.Unavailable, $"channel {channel} could not be opened at term {term}; the node's log has the details") { RetryAfterSeconds = 1 };
        }
        finally
        {
            waits.Settled(channel, Math.Max(term, slot.SeenTerm));
        }
    }

    private async Task<LedChannel> OpenOrNoteFailureAsync(ChannelSlot slot, string channel, long term, CancellationToken withdrawn)
    {
        try
        {
            return await opener.OpenAsync(channel, term, withdrawn);
        }
        catch (Exception e) when (!withdrawn.IsCancellationRequested && !(e is WalTermRefusedException && slot.FailedTerm == term))
        {
            // A term that this node's own failed attempt has spent keeps the cause of that attempt.
            slot.Failure = new ChannelFailure(e, time.GetTimestamp());
            throw;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Channel {Channel} was not opened at term {Term}: {Reason}")]
    private static partial void LogNotOpened(ILogger log, string channel, long term, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to open channel {Channel} at term {Term}")]
    private static partial void LogOpenFailed(ILogger log, Exception exception, string channel, long term);

    [LoggerMessage(Level = LogLevel.Critical, Message = "Channel {Channel} stays closed at term {Term}: its log is damaged")]
    private static partial void LogDamaged(ILogger log, Exception exception, string channel, long term);
}
