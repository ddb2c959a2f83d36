using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Azure.Messaging.ServiceBus;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Functions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Harness.Platform;

/// <summary>
/// The platform around a region's function app: HTTP routes and keys, queue triggers, the timer, and the task hub. It outlives the app's
/// process, and gives the next one what the last has left unfinished.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The engine stops with the virtual clock.")]
internal sealed class FunctionsHost : IEngineWorker
{
    public const string FunctionKey = HttpFunctions.FunctionKey, AdminKey = HttpFunctions.AdminKey;

    // As host.json has it.
    private static readonly TimeSpan WorkItemVisibility = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan TimerInterval = TimeSpan.FromMinutes(5);

    private static readonly Assembly App = typeof(Composition).Assembly;
    private static readonly (AppFunction, TimerTriggerAttribute)[] Schedules = [.. AppFunction.TriggeredBy<TimerTriggerAttribute>(App)];
    private static readonly (AppFunction, ServiceBusTriggerAttribute)[] Queues =
        [.. AppFunction.TriggeredBy<ServiceBusTriggerAttribute>(App)];

    private readonly Network _network;
    private readonly VirtualProcess _hub;
    private readonly VirtualProcess _storage;
    private readonly InProcessEngine _engine;
    private (VirtualProcess Process, IServiceProvider Services)? _worker;

    public FunctionsHost(Network network, string region, QueueService queues)
    {
        (_network, _hub) = (network, network.Spawn($"{region}-hub"));
        _storage = network.Processes.Single(process => process.Host == $"{region}-storage");
        _engine = new InProcessEngine(this, App);
        foreach (var (function, trigger) in Queues)
        {
            queues.Triggers[trigger.QueueName!] = body => TriggerAsync(function, body, QueueService.LockDuration);
        }

        network.Clock.Watch(RunTimersAsync());
    }

    public TimeProvider Time => _hub;

    public InProcessEngine Engine => _engine;

    /// <summary>The function app with its production services, behind a web server.</summary>
    public WebApplication Build(string[] args, Action<WebApplicationBuilder> configure, VirtualProcess process)
    {
        var builder = WebApplication.CreateSlimBuilder(args);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(System.Net.IPAddress.Loopback, 0));
        builder.Services.AddFunctionApp(builder.Configuration);
        configure(builder);
        var app = builder.Build();
        app.MapFunctions(_ => _engine);
        app.Lifetime.ApplicationStarted.Register(() => _worker = (process, app.Services));
        return app;
    }

    /// <summary>Runs an orchestrator's turn or an activity. The task hub is in the storage account.</summary>
    public Task<T> RunAsync<T>(Func<IServiceProvider, Task<T>> work) => RunAsync(work, WorkItemVisibility);

    private async Task<T> RunAsync<T>(Func<IServiceProvider, Task<T>> work, TimeSpan redeliveryDelay)
    {
        await _hub.SleepAsync(TimeSpan.FromMilliseconds(10));
        while (true)
        {
            if (_worker is not ({ IsAlive: true, IsPaused: false } process, var services) || !_network.Reaches(process, _storage))
            {
                await _hub.SleepAsync(TimeSpan.FromMilliseconds(500));
                continue;
            }

            var running = work(services);
            if (await Task.WhenAny(running, process.Ended) == running)
            {
                return await running;
            }

            await _hub.SleepAsync(redeliveryDelay);
        }
    }

    private Task<bool> TriggerAsync(AppFunction function, object input, TimeSpan redeliveryDelay) => RunAsync(
        async services =>
        {
            await using var scope = services.CreateAsyncScope();
            try
            {
                var outputs = await function.RunAsync(scope.ServiceProvider, input, _engine, CancellationToken.None);
                await SendOutputsAsync(outputs, services.GetRequiredService<ServiceBusClient>());
                return true;
            }
            catch (Exception e)
            {
                HttpFunctions.LogFailure(services, function, e);
                return false;
            }
        },
        redeliveryDelay);

    private static async Task SendOutputsAsync(object? outputs, ServiceBusClient client)
    {
        foreach (var output in outputs?.GetType().GetProperties() ?? [])
        {
            if (output.GetCustomAttribute<ServiceBusOutputAttribute>() is { } binding && output.GetValue(outputs) is string message)
            {
                await client.CreateSender(binding.QueueOrTopicName).SendMessageAsync(new ServiceBusMessage(message));
            }
        }
    }

    private async Task RunTimersAsync()
    {
        while (_hub.IsAlive)
        {
            await _hub.SleepAsync(TimeSpan.FromTicks(TimerInterval.Ticks - (_hub.GetUtcNow().Ticks % TimerInterval.Ticks)));
            foreach (var (function, _) in Schedules)
            {
                await TriggerAsync(function, new TimerInfo(), TimeSpan.Zero);
            }
        }
    }
}
