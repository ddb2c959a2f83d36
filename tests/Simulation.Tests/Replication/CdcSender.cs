using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Simulation.Tests.Clusters;

namespace Baton.Simulation.Tests.Replication;

/// <summary>How the leader of a channel without a topic sends it to the other region, in the order of the node's CdcRunner.</summary>
internal sealed class CdcSender(World world, ModelChannel led)
{
    private long _sentLsn;

    private Region Region => led.Node.Region;

    private Region Target => Region.Peer;

    private string Channel => led.Ledger.Channel;

    public async Task RunAsync()
    {
        while (await led.Node.Actor.Until(() => led.HasEnded || (led.DurableLsn > _sentLsn && led.IsServing)) && !led.HasEnded)
        {
            if (led.Ledger.EdgeRecord is not { } edge || edge.Lsn > led.DurableLsn
                || Region.Broadcasts.EndedEdges.Contains((Channel, edge.Lsn)))
            {
                _sentLsn = led.DurableLsn;
            }
            else if (world.IsStalled(led.Ledger) || !await SendAsync(edge))
            {
                await led.Node.Actor.Sleep(10, 40);
            }
        }
    }

    private async Task<bool> SendAsync(Entry edge)
    {
        var (lastLsn, taken, log) = (led.DurableLsn, led.Machine.Taken, led.Ledger.Entries);
        var hasEdge = CdcTaskRules.HasEdge(led.Machine.Configuration, Region.Id, Target.Id);
        var history = taken.FirstOrDefault(t => t.IsOf(Target.Id, Channel));
        var followed = history?.Position;
        if (await CallAsync([], followed) is not { } hello)
        {
            return false;
        }

        if (hello.Response is null)
        {
            // Refused. An old primary offers its configuration for ever, and a promoted cluster must never accept it.
            return hasEdge ? (await CallAsync([DeliveryOrder.Offer(edge.Record)], followed))?.Response is not null : End();
        }

        // The target has been the primary since, and follows again. This task would replay old configurations there.
        if (history?.SinceLsn > edge.Lsn && log.Any(e => e.Lsn >= history.SinceLsn && e.Lsn <= lastLsn && e.Record.Source is not null))
        {
            return End();
        }

        var task = new CdcTaskView(
            Channel, Target.Id, Channel, "", null, edge.Record.BroadcastId, 1, edge.Lsn, CdcTaskState.Running, default);
        var start = new DeliveryStart(hello.Response, task, Region.Id, taken);
        if (start.FromLsn(lastLsn, start.CompareLsn(lastLsn) is { } at ? log[(int)at - 1].Record.TimeTick : null) is not { } fromLsn)
        {
            return false;
        }

        var order = new DeliveryOrder(new DeliveryTerms(Region.Id, Target.Id, edge.Lsn), start.Target, keptBytes: 1_000);
        var (messages, ends) = (new List<ReadMessage>(), false);
        for (var lsn = fromLsn; lsn <= lastLsn && !ends; lsn++)
        {
            if (start.Target.PassThrough(lsn) is { } through)
            {
                lsn = through;
                continue;
            }

            var delivery = order.Take(lsn, log[(int)lsn - 1].Record);
            messages.AddRange(delivery.Messages);
            ends = delivery.Ends;
        }

        if (messages.Count > 0 && (await CallAsync(messages, followed))?.Response is null)
        {
            return false;
        }

        _sentLsn = lastLsn;
        return !ends || End();

        bool End() => Region.Broadcasts.EndedEdges.Add((Channel, edge.Lsn));
    }

    private Task<Outcome?> CallAsync(List<ReadMessage> records, ReplicateCheckpoint? followed) =>
        Target.CallAsync(led.Node.Actor, Target.Channels[Channel], async target =>
        {
            var (request, machine, next) = (new ReplicateRequest(Region.Id, Channel, records), target.Machine, 0);
            Prepared<ReplicateAnswer> step;
            do
            {
                step = target.Put(machine.PrepareReplicate(request, next, target.Node.Actor.Now));
                world.Note("replicate")?.Add($"{target}: {step.Records.Count} of {records.Count} {step.Error?.Detail}");
                if (!await target.SettleAsync(machine.LastLsn) || !target.IsServing)
                {
                    return null;
                }

                next = step.Answer?.Next ?? records.Count;
            }
            while (next < records.Count);

            var holds = followed is not { HasAny: true }
                || target.Ledger.Entries.ElementAtOrDefault((int)followed.Lsn - 1)?.Record.TimeTick == followed.TimeTick;
            return new Outcome(step.Answer is null ? null : new ReplicateResponse(0, 0, step.Answer.Checkpoint, machine.LastLsn)
            {
                Knowledge = new TargetKnowledge(machine.Taken, machine.RemembersAll, holds, machine.ReplicatedTxnId),
            });
        });

    /// <summary>Without a response, the target has refused the request.</summary>
    private sealed record Outcome(ReplicateResponse? Response);
}
