using System.Threading.Channels;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Protobuf;

namespace Baton.TestLibrary;

/// <summary>An orchestration in <see cref="InProcessEngine"/>, over all its executions.</summary>
internal sealed class EngineInstance(string id, string name, string? input)
{
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<HistoryEvent> _undelivered = [];
    private EngineExecution? _execution;

    public string Id { get; } = id;

    public string Name { get; } = name;

    public string? Input { get; } = input;

    public OrchestrationRuntimeStatus Status { get; private set; } = OrchestrationRuntimeStatus.Running;

    public string? Output { get; private set; }

    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>When the orchestrator last ran, by the test's clock.</summary>
    public DateTimeOffset LastTurnAt { get; set; }

    public Task Ended => _ended.Task;

    public EngineExecution Begin(HistoryEvent started)
    {
        lock (_lock)
        {
            _execution = new EngineExecution();
            _execution.Inbox.Writer.TryWrite(started);
            _undelivered.ForEach(e => _execution.Inbox.Writer.TryWrite(e));
            _undelivered.Clear();
            return _execution;
        }
    }

    public void Deliver(HistoryEvent raised)
    {
        lock (_lock)
        {
            if (_execution?.Inbox.Writer.TryWrite(raised) != true)
            {
                _undelivered.Add(raised);
            }
        }
    }

    /// <summary>Events that were raised and not taken belong to the next execution; answers and timers do not.</summary>
    public void CarryOver(IEnumerable<HistoryEvent> untaken)
    {
        lock (_lock)
        {
            _undelivered.AddRange(untaken);
            while (_execution!.Inbox.Reader.TryRead(out var left))
            {
                if (left.EventRaised is not null)
                {
                    _undelivered.Add(left);
                }
            }

            _execution = null;
        }
    }

    /// <summary>The first end counts: what runs on after a termination comes to nothing.</summary>
    public void End(OrchestrationRuntimeStatus status, string? output)
    {
        lock (_lock)
        {
            if (!_ended.Task.IsCompleted)
            {
                Output = output;
                Status = status;
                _ended.SetResult();
            }
        }
    }
}

/// <summary>The events that one execution has not taken yet.</summary>
internal sealed class EngineExecution
{
    public Channel<HistoryEvent> Inbox { get; } = Channel.CreateUnbounded<HistoryEvent>();
}
