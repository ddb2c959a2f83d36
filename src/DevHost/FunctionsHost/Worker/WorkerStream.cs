using System.Collections.Concurrent;
using System.Threading.Channels;
using Baton.DevHost.FunctionsHost.Worker.Rpc;
using Grpc.Core;

namespace Baton.DevHost.FunctionsHost.Worker;

/// <summary>
/// The worker has gone. The Durable extension knows it by its type's name: it gives an orchestrator's turn another try and does not fail
/// it.
/// </summary>
internal sealed class WorkerProcessExitException(string message) : Exception(message);

/// <summary>What a worker and this host say to each other: questions, and answers with the question's id.</summary>
internal sealed class WorkerStream(Action<Log> onLog)
{
    private readonly ConcurrentDictionary<string, TaskCompletionSource<StreamingMessage>> _asked = new(StringComparer.Ordinal);
    private readonly Channel<StreamingMessage> _sending = Channel.CreateUnbounded<StreamingMessage>(
        new UnboundedChannelOptions { SingleReader = true });

    /// <summary>Asks the worker and waits for its answer.</summary>
    /// <exception cref="WorkerProcessExitException">It has gone, or goes before it answers.</exception>
    public async Task<StreamingMessage> AskAsync(StreamingMessage question, CancellationToken cancellationToken)
    {
        question.RequestId = Guid.NewGuid().ToString();
        var answer = new TaskCompletionSource<StreamingMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        _asked[question.RequestId] = answer;
        try
        {
            return Tell(question) ? await answer.Task.WaitAsync(cancellationToken) : throw Gone();
        }
        finally
        {
            _asked.TryRemove(question.RequestId, out _);
        }
    }

    /// <summary>Tells the worker something that has no answer.</summary>
    /// <returns>False when it has gone.</returns>
    public bool Tell(StreamingMessage message) => _sending.Writer.TryWrite(message);

    /// <summary>Serves the stream until one of its ends has gone.</summary>
    public async Task RunAsync(
        IAsyncStreamReader<StreamingMessage> worker, IServerStreamWriter<StreamingMessage> toWorker, CancellationToken cancellationToken)
    {
        var sending = SendAsync(toWorker, cancellationToken);
        try
        {
            while (await worker.MoveNext(cancellationToken))
            {
                Take(worker.Current);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or RpcException)
        {
            // The worker died: its end of the connection is all that is left of it.
        }

        Close();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Every open question fails, and every later one.</summary>
    public void Close()
    {
        _sending.Writer.TryComplete();
        foreach (var answer in _asked.Values)
        {
            answer.TrySetException(Gone());
        }
    }

    private static WorkerProcessExitException Gone() => new("The worker has exited.");

    private void Take(StreamingMessage message)
    {
        if (message.ContentCase == StreamingMessage.ContentOneofCase.RpcLog)
        {
            onLog(message.RpcLog);
        }
        else if (_asked.TryGetValue(message.RequestId, out var answer))
        {
            answer.TrySetResult(message);
        }
    }

    private async Task SendAsync(IServerStreamWriter<StreamingMessage> toWorker, CancellationToken cancellationToken)
    {
        await foreach (var message in _sending.Reader.ReadAllAsync(cancellationToken))
        {
            await toWorker.WriteAsync(message, cancellationToken);
        }
    }
}
