using System.Text.RegularExpressions;

namespace Baton.DevHost.ServiceBus;

/// <summary>
/// What a queue may be called here: less than in Azure, so that each name is a file's too, and none differs from another by case alone.
/// </summary>
internal static partial class QueueName
{
    /// <summary>The rule in words.</summary>
    public const string Rule = "3 to 63 lowercase letters, digits and single dashes";

    public static bool IsValid(string name) => Form().IsMatch(name);

    /// <exception cref="ArgumentException">It breaks the rule.</exception>
    public static string Checked(string name) =>
        IsValid(name) ? name : throw new ArgumentException($"'{name}' is not a valid queue name: {Rule}.", nameof(name));

    [GeneratedRegex(
        @"\A(?=.{3,63}\z)[a-z0-9]+(-[a-z0-9]+)*\z", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Form();
}
