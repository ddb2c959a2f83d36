using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Threading.Channels;
using Baton.Core.Runtime.Json;
using DurableTask.Core.Exceptions;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Converters;
using Microsoft.DurableTask.Protobuf;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Grpc;
using Microsoft.DurableTask.Worker.Shims;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.TestLibrary;

/// <summary>Where a test lets an instance be lost: before or after the nth run of an activity.</summary>
internal sealed record Loss(string Activity, bool After, int Nth = 1);

/// <summary>
/// A Durable engine of one process, in memory: real orchestrators through the official runner, real activities, real JSON in between.
/// Timers fire by the worker's clock. An instance can be lost at an exact activity, which ends it: failed for good.
/// </summary>
internal sealed class InProcessEngine(IEngineWorker worker, Assembly app) : DurableTaskClient("test")
{
    private static readonly DataConverter Json = new JsonDataConverter(BatonJson.Options);

    // Where the runner looks for its settings.
    private static readonly IServiceProvider Worker = new ServiceCollection()
        .AddSingleton(new DurableTaskShimFactory(new DurableTaskWorkerOptions { DataConverter = Json }, NullLoggerFactory.Instance))
        .BuildServiceProvider();

    // Looked for once: hundreds of tests have an engine each.
    private static readonly ConcurrentDictionary<(Assembly App, System.Type Trigger), IReadOnlyDictionary<string, AppFunction>> Functions = new();

    private readonly IReadOnlyDictionary<string, AppFunction> _orchestrators = ByName<OrchestrationTriggerAttribute>(app);
    private readonly IReadOnlyDictionary<string, AppFunction> _activities = ByName<ActivityTriggerAttribute>(app);
    private readonly ConcurrentDictionary<string, EngineInstance> _instances = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, int> _runs = new(StringComparer.Ordinal);

    /// <summary>Where the next instance is lost; used up by it.</summary>
    public Loss? LoseAt { get; set; }

    /// <summary>Every activity is run twice, as where the answer to its first run was lost.</summary>
    public bool RunsEachTwice { get; set; }

    /// <summary>Runs before each activity.</summary>
    public Func<string, Task>? BeforeActivity { get; set; }

    /// <summary>Runs before each purge, with the instance's id.</summary>
    public Action<string>? BeforePurge { get; set; }

    /// <summary>How often instances were queried.</summary>
    public int Queries { get; private set; }

    /// <summary>How often each activity was run to its end.</summary>
    public int Runs(string activity) => _runs.GetValueOrDefault(activity);

    /// <summary>Inputs and outputs of orchestrations and activities, as the platform shows them to whoever may look.</summary>
    public ConcurrentQueue<string> Shown { get; } = new();

    /// <summary>Ids of all instances, in no order.</summary>
    public IReadOnlyCollection<string> InstanceIds => [.. _instances.Keys];

    /// <summary>Waits until an instance has ended.</summary>
    public Task EndOfAsync(string instanceId) => _instances[instanceId].Ended;

    /// <summary>The id of an instance that runs is refused; that of one that has ended is taken over.</summary>
    public override Task<string> ScheduleNewOrchestrationInstanceAsync(
        TaskName orchestratorName,
        object? input = null,
        StartOrchestrationOptions? options = null,
        CancellationToken cancellation = default)
    {
        var id = options?.InstanceId ?? Guid.NewGuid().ToString("N");
        var instance = new EngineInstance(id, orchestratorName.Name, Json.Serialize(input))
        {
            CreatedAt = worker.Time.GetUtcNow(),
            LastTurnAt = worker.Time.GetUtcNow(),
        };
        var kept = _instances.AddOrUpdate(id, instance, (_, old) => old.Status is OrchestrationRuntimeStatus.Running ? old : instance);
        if (kept != instance)
        {
            throw new OrchestrationAlreadyExistsException($"An Orchestration instance with the ID {id} already exists.");
        }

        _ = Task.Run(() => RunAsync(instance), CancellationToken.None);
        return Task.FromResult(id);
    }

    /// <summary>What failed says why in its output, and has no details.</summary>
    public override Task<OrchestrationMetadata?> GetInstancesAsync(
        string instanceId, bool getInputsAndOutputs = false, CancellationToken cancellation = default) =>
        Task.FromResult(_instances.TryGetValue(instanceId, out var i)
            ? new OrchestrationMetadata(i.Name, i.Id)
            {
                RuntimeStatus = i.Status,
                LastUpdatedAt = i.LastTurnAt,
                DataConverter = getInputsAndOutputs ? Json : null,
                SerializedInput = getInputsAndOutputs ? i.Input : null,
                SerializedOutput = getInputsAndOutputs ? i.Output : null,
            }
            : null);

    public override async Task<OrchestrationMetadata> WaitForInstanceCompletionAsync(string instanceId, bool getInputsAndOutputs = false, CancellationToken cancellation = default)
    {
        await EndOfAsync(instanceId);
        return (await GetInstancesAsync(instanceId, getInputsAndOutputs, cancellation))!;
    }

    /// <summary>Forgets an instance, as a task hub that was lost.</summary>
    public override Task<PurgeResult> PurgeInstanceAsync(
        string instanceId, PurgeInstanceOptions? options = null, CancellationToken cancellation = default)
    {
        BeforePurge?.Invoke(instanceId);
        return Task.FromResult(new PurgeResult(_instances.TryRemove(instanceId, out _) ? 1 : 0));
    }

    /// <summary>One to an instance that has ended, or that there is not, goes nowhere.</summary>
    public override Task RaiseEventAsync(string instanceId, string eventName, object? eventPayload = null, CancellationToken cancellation = default)
    {
        Raise(instanceId, eventName, Json.Serialize(eventPayload));
        return Task.CompletedTask;
    }

    /// <summary>At once; an activity that is under way runs to its end.</summary>
    public override Task TerminateInstanceAsync(
        string instanceId, TerminateInstanceOptions? options = null, CancellationToken cancellation = default)
    {
        _instances[instanceId].End(OrchestrationRuntimeStatus.Terminated, Json.Serialize(options?.Output));
        return Task.CompletedTask;
    }

    public override Task<OrchestrationMetadata> WaitForInstanceStartAsync(
        string instanceId, bool getInputsAndOutputs = false, CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public override Task SuspendInstanceAsync(string instanceId, string? reason = null, CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public override Task ResumeInstanceAsync(string instanceId, string? reason = null, CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public override AsyncPageable<OrchestrationMetadata> GetAllInstancesAsync(OrchestrationQuery? filter = null)
    {
        Queries++;
        var found = _instances.Values
            .Where(i => i.CreatedAt <= (filter?.CreatedTo ?? DateTimeOffset.MaxValue) && filter?.Statuses?.Contains(i.Status) != false)
            .OrderBy(i => i.Id, StringComparer.Ordinal)
            .Select(i => new OrchestrationMetadata(i.Name, i.Id) { RuntimeStatus = i.Status, LastUpdatedAt = i.LastTurnAt });
        return Pageable.Create((string? _, CancellationToken _) => Task.FromResult(new Page<OrchestrationMetadata>([.. found])));
    }

    public override ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static IReadOnlyDictionary<string, AppFunction> ByName<TTrigger>(Assembly app)
        where TTrigger : Attribute =>
            Functions.GetOrAdd(
                (app, typeof(TTrigger)),
                _ => AppFunction.TriggeredBy<TTrigger>(app).ToDictionary(f => f.Function.Name, f => f.Function, StringComparer.Ordinal));

    private void Raise(string instanceId, string name, string? input)
    {
        if (_instances.TryGetValue(instanceId, out var instance))
        {
            instance.Deliver(new HistoryEvent { EventId = -1, EventRaised = new EventRaisedEvent { Name = name, Input = input } });
        }
    }

    private async Task RunAsync(EngineInstance instance)
    {
        try
        {
            var completion = await ExecutionAsync(instance, instance.Input);
            while (completion.OrchestrationStatus == OrchestrationStatus.ContinuedAsNew)
            {
                instance.CarryOver(completion.CarryoverEvents);
                completion = await ExecutionAsync(instance, completion.Result);
            }

            // A failure as the platform's table of instances has it.
            instance.End(
                completion.OrchestrationStatus == OrchestrationStatus.Completed
                    ? OrchestrationRuntimeStatus.Completed
                    : OrchestrationRuntimeStatus.Failed,
                completion.FailureDetails is { } failure ? $"{failure.ErrorType}: {failure.ErrorMessage}" : completion.Result);
        }
        catch (Exception e)
        {
            instance.End(OrchestrationRuntimeStatus.Failed, e.GetBaseException().ToString());
        }
    }

    // One execution, up to its completion.
    private async Task<CompleteOrchestrationAction> ExecutionAsync(EngineInstance instance, string? input)
    {
        Shown.Enqueue(input ?? "");
        var past = new List<HistoryEvent>();
        var execution = instance.Begin(new HistoryEvent
        {
            EventId = -1,
            ExecutionStarted = new ExecutionStartedEvent
            {
                Name = instance.Name,
                Input = input,
                OrchestrationInstance = new OrchestrationInstance { InstanceId = instance.Id, ExecutionId = Guid.NewGuid().ToString("N") },
            },
        });
        var time = worker.Time;
        var clock = time.GetUtcNow().UtcDateTime;
        while (true)
        {
            var arrived = new List<HistoryEvent> { await execution.Inbox.Reader.ReadAsync() };
            if (instance.Ended.IsCompleted)
            {
                throw new OperationCanceledException("The instance was terminated.");
            }

            while (execution.Inbox.Reader.TryRead(out var more))
            {
                arrived.Add(more);
            }

            clock = arrived.Where(e => e.TimerFired is not null).Select(e => e.TimerFired.FireAt.ToDateTime()).Append(clock.AddMilliseconds(1)).Max();
            clock = time.GetUtcNow().UtcDateTime is var now && now < clock ? clock : now;
            arrived.Insert(0, new HistoryEvent { EventId = -1, OrchestratorStarted = new OrchestratorStartedEvent() });
            foreach (var undated in past.Concat(arrived).Where(e => e.Timestamp is null))
            {
                undated.Timestamp = Timestamp.FromDateTime(clock);
            }

            var request = new OrchestratorRequest { InstanceId = instance.Id, PastEvents = { past }, NewEvents = { arrived } };
            var answer = await worker.RunAsync(services => Task.FromResult(GrpcOrchestrationRunner.LoadAndRun(
                Convert.ToBase64String(request.ToByteArray()), new OrchestratorAdapter(_orchestrators[instance.Name], services), Worker)));
            instance.LastTurnAt = time.GetUtcNow();
            var actions = OrchestratorResponse.Parser.ParseFrom(Convert.FromBase64String(answer)).Actions;
            past.AddRange(arrived);
            past.AddRange(actions.Where(a => a.CompleteOrchestration is null).Select(a => Take(a, execution)));
            if (actions.FirstOrDefault(a => a.CompleteOrchestration is not null) is { } last)
            {
                return last.CompleteOrchestration;
            }
        }
    }

    private HistoryEvent Take(OrchestratorAction action, EngineExecution execution)
    {
        if (action.CreateTimer is { } timer)
        {
            _ = FireAsync(action.Id, timer.FireAt, execution.Inbox.Writer);
            return new HistoryEvent { EventId = action.Id, TimerCreated = new TimerCreatedEvent { FireAt = timer.FireAt } };
        }

        if (action.SendEvent is { } sent)
        {
            Raise(sent.Instance.InstanceId, sent.Name, sent.Data);
            var raised = new EventSentEvent { InstanceId = sent.Instance.InstanceId, Name = sent.Name, Input = sent.Data };
            return new HistoryEvent { EventId = action.Id, EventSent = raised };
        }

        var task = action.ScheduleTask ?? throw new NotSupportedException($"Action {action} is not played here.");
        Shown.Enqueue(task.Input ?? "");
        _ = ActivityAsync(action.Id, task, execution);
        return new HistoryEvent { EventId = action.Id, TaskScheduled = new TaskScheduledEvent { Name = task.Name, Input = task.Input } };
    }

    private async Task FireAsync(int id, Timestamp fireAt, ChannelWriter<HistoryEvent> inbox)
    {
        var left = fireAt.ToDateTimeOffset() - worker.Time.GetUtcNow();
        await Task.Delay(left > TimeSpan.Zero ? left : TimeSpan.Zero, worker.Time);
        inbox.TryWrite(Fired(id, fireAt));
    }

    private static HistoryEvent Fired(int id, Timestamp fireAt) => new() { EventId = -1, TimerFired = new TimerFiredEvent { TimerId = id, FireAt = fireAt } };

    private async Task ActivityAsync(int id, ScheduleTaskAction task, EngineExecution execution)
    {
        var inbox = execution.Inbox.Writer;
        var nth = _runs.GetValueOrDefault(task.Name) + 1;
        try
        {
            LoseIf(task.Name, after: false, nth);
            if (BeforeActivity is { } before)
            {
                await before(task.Name);
            }

            var answer = await worker.RunAsync(services => AnswerAsync(services, id, task));
            Shown.Enqueue(answer.TaskCompleted?.Result ?? answer.TaskFailed?.FailureDetails.ErrorMessage ?? "");
            answer = RunsEachTwice ? await worker.RunAsync(services => AnswerAsync(services, id, task)) : answer;
            _runs.AddOrUpdate(task.Name, 1, (_, n) => n + 1);
            LoseIf(task.Name, after: true, nth);
            inbox.TryWrite(answer);
        }
        catch (LostException e)
        {
            inbox.TryComplete(e);
        }
    }

    // What an activity answers as the history has it: a result, or the failure with the types of all its causes.
    private async Task<HistoryEvent> AnswerAsync(IServiceProvider services, int id, ScheduleTaskAction task)
    {
        await using var scope = services.CreateAsyncScope();
        try
        {
            var activity = _activities[task.Name];
            using var parameters = JsonDocument.Parse(task.Input);
            var input = parameters.RootElement.EnumerateArray().Single().Deserialize(activity.InputType, BatonJson.Options);
            var result = Json.Serialize(await activity.RunAsync(scope.ServiceProvider, input));
            return new HistoryEvent { EventId = -1, TaskCompleted = new TaskCompletedEvent { TaskScheduledId = id, Result = result } };
        }
        catch (Exception e)
        {
            var failed = new TaskFailedEvent { TaskScheduledId = id, FailureDetails = Details(e) };
            return new HistoryEvent { EventId = -1, TaskFailed = failed };
        }
    }

    private static Microsoft.DurableTask.Protobuf.TaskFailureDetails? Details(Exception? exception) => exception is null ? null : new()
    {
        ErrorType = exception.GetType().FullName,
        ErrorMessage = exception.Message,
        StackTrace = exception.StackTrace,
        InnerFailure = Details(exception.InnerException),
    };

    private void LoseIf(string activity, bool after, int nth)
    {
        if (LoseAt is { } loss && loss.Activity == activity && loss.After == after && loss.Nth == nth)
        {
            LoseAt = null;
            throw new LostException();
        }
    }

    private sealed class LostException() : Exception("The worker died.");
}
