using Microsoft.Azure.Functions.Worker.Converters;

namespace Baton.Functions.Runtime;

/// <summary>
/// Binds an HTTP function's <see cref="CancellationToken"/>. It is cancelled when the caller disconnects, the host cancels, or the app
/// stops. Shutdown would otherwise wait for long polls.
/// </summary>
internal sealed class HttpCancellation : IInputConverter
{
    private static readonly object Key = new();

    public static void Set(FunctionContext context, CancellationToken token) => context.Items[Key] = token;

    /// <inheritdoc/>
    public ValueTask<ConversionResult> ConvertAsync(ConverterContext context) =>
        ValueTask.FromResult(
            context.TargetType == typeof(CancellationToken) && context.FunctionContext.Items.TryGetValue(Key, out var token)
                ? ConversionResult.Success(token)
                : ConversionResult.Unhandled());
}
