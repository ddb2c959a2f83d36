using Baton.Cli.Monitoring.Status;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Promotion;

/// <summary>What <c>promote</c> says about topics that are still importing.</summary>
internal static class InterruptedImports
{
    public static void Print(Output output, PromotionReport? expected)
    {
        if (ImportWarning.Of(expected?.Topics?.Importing) is { } warning)
        {
            output.Line(Printable.Plain(warning));
        }
    }

    /// <summary>A sentence to append to the confirmation's question, or nothing.</summary>
    public static string Confirmation(PromotionReport? expected) =>
        expected?.Topics?.Importing is { Count: > 0 } topics ? $" The import of {InWords.Few(topics)} will end." : "";
}
