using System.Runtime.ExceptionServices;
using Microsoft.Azure.Functions.Worker.Invocation;

namespace Baton.Functions.Runtime;

/// <summary>
/// Functions of internal classes fail with an <see cref="AggregateException"/> around what they threw. Callers and orchestrators must see
/// the exception itself.
/// </summary>
internal sealed class UnwrappedExceptions(IFunctionExecutor inner) : IFunctionExecutor
{
    /// <inheritdoc/>
    public async ValueTask ExecuteAsync(FunctionContext context)
    {
        try
        {
            // Await nothing before this: an orchestrator must run on the calling thread.
            await inner.ExecuteAsync(context);
        }
        catch (AggregateException e) when (e.InnerExceptions is [var thrown])
        {
            ExceptionDispatchInfo.Throw(thrown);
        }
    }
}
