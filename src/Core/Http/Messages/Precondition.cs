using System.Text.Json.Serialization;

namespace Baton.Core.Http.Messages;

/// <summary>Something that must hold before an order is carried out.</summary>
/// <param name="What">What must hold.</param>
/// <param name="Passed">Whether it does.</param>
/// <param name="Detail">What was found; what to do where it does not hold.</param>
/// <param name="Forcible">Whether the order may go on without it where the operator insists.</param>
public sealed record Precondition(
    string What,
    bool Passed,
    string Detail,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Forcible = false);
