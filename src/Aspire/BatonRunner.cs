using Aspire.Hosting.ApplicationModel;
using Baton.Testing;
using Microsoft.Extensions.Logging;

namespace Aspire.Hosting;

/// <summary>Runs a resource's cluster until the app host ends, and reports its state to Aspire.</summary>
internal sealed class BatonRunner(BatonResource resource, BatonOptions options, ILogger<BatonResource> log) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public Task RunAsync(InitializeResourceEvent context)
    {
        _running = StartAndServeAsync(context, _stop.Token);
        return _running;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task StartAndServeAsync(InitializeResourceEvent context, CancellationToken stop)
    {
        try
        {
            await context.Eventing.PublishAsync(new BeforeResourceStartedEvent(resource, context.Services), stop).ConfigureAwait(false);
            var logged = options with { Log = options.Log + (line => context.Logger.LogInformation("{Line}", line)) };
            var cluster = await BatonCluster.StartAsync(logged, stop).ConfigureAwait(false);
            await using (cluster.ConfigureAwait(false))
            {
                await ServeAsync(cluster, context, stop).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            resource.Started.TrySetCanceled(stop);
        }
        catch (Exception e)
        {
            // The resource's log is only in the dashboard, and the app host's is on the console.
            context.Logger.LogError("{Reason}", e.Message);
            log.LogError("Resource {Name} failed to start: {Reason}", resource.Name, e.Message);
            resource.Started.TrySetException(e);
            await context.Notifications.PublishUpdateAsync(resource, s => s with { State = KnownResourceStates.FailedToStart })
                .ConfigureAwait(false);
        }
    }

    private async Task ServeAsync(BatonCluster cluster, InitializeResourceEvent context, CancellationToken stop)
    {
        resource.Started.SetResult(cluster);
        context.Logger.LogInformation("Kafka is at {Servers}. Server logs are in {Folder}", cluster.BootstrapServers, cluster.LogFolder);
        await context.Eventing.PublishAsync(new ConnectionStringAvailableEvent(resource, context.Services), stop).ConfigureAwait(false);
        var statusPage = new UrlSnapshot("status", cluster.StatusPage.AbsoluteUri, IsInternal: false)
        {
            DisplayProperties = new UrlDisplayPropertiesSnapshot("Status page"),
        };
        await context.Notifications.PublishUpdateAsync(resource, s => s with
        {
            State = KnownResourceStates.Running,
            StartTimeStamp = DateTime.UtcNow,
            Urls = s.Urls.Add(statusPage),
        }).ConfigureAwait(false);

        await new ServerLogs(cluster.LogFolder, context.Logger).CopyUntilAsync(cluster.Exited, stop).ConfigureAwait(false);
        var exitCode = await cluster.Exited.ConfigureAwait(false);
        await context.Notifications.PublishUpdateAsync(resource, s => s with
        {
            State = KnownResourceStates.Exited,
            StopTimeStamp = DateTime.UtcNow,
            ExitCode = exitCode,
            Urls = s.Urls.Remove(statusPage),
        }).ConfigureAwait(false);
    }
}
