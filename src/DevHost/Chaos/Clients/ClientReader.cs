using Baton.Core.Http.Routes;
using Baton.DevHost.Chaos.Load;

namespace Baton.DevHost.Chaos.Clients;

/// <summary>Follows one channel through the gateway from its end on, by long poll, and counts what it reads.</summary>
internal sealed class ClientReader(GatewayClient gateway, Recorder recorder, string channel, string id)
{
    private const int WaitMs = 1_000;

    /// <summary>Reads until told to stop.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            for (var from = 1L; ;)
            {
                var route = MessageRoutes.ReadMessages.At(channel)
                    .With(InQuery.From, from)
                    .With(InQuery.Max, 1000)
                    .With(InQuery.WaitMs, WaitMs)
                    .With(InQuery.Isolation, "all");
                if (await gateway.SendAsync(id, route, stop) is not { } page)
                {
                    await Task.Delay(WaitMs, stop);
                    continue;
                }

                // What was once read as durable is never taken back, whoever leads: a page begins where the one before ended, without a hole.
                if (page.Messages.Where((m, i) => m.Lsn != from + i).FirstOrDefault() is { } wrong)
                {
                    recorder.AddError($"{id}: a read of {channel} from LSN {from} returned LSN {wrong.Lsn} out of sequence");
                }

                from = page.NextLsn;
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The load is over.
        }
    }
}
