using System.Reflection;
using System.Text.RegularExpressions;
using Baton.Functions.Runtime;
using Microsoft.Azure.Functions.Worker;

namespace Baton.Functions.Tests.Runtime;

/// <summary>Declarations that compile, and that the Functions host or its worker would refuse or misread.</summary>
public sealed partial class FunctionsTests
{
    private static readonly List<MethodInfo> Functions = [.. WorkerSetup.Functions];

    [Fact]
    public void No_two_functions_have_one_name_or_answer_the_same_requests()
    {
        var requests = from method in Functions
                       from trigger in method.GetParameters().SelectMany(p => p.GetCustomAttributes<HttpTriggerAttribute>())
                       from verb in trigger.Methods!
                       select $"{verb} {Parameter().Replace(trigger.Route!, "{}")}";
        var names = Functions.Select(method => method.GetCustomAttribute<FunctionAttribute>()!.Name);

        Every.Item(names.Concat(requests).GroupBy(x => x, StringComparer.OrdinalIgnoreCase), same => Assert.Single(same));
    }

    // As anything else that bytes fit, they are no input that the host can give: no failover would run.
    [Fact]
    public void Messages_of_queues_come_one_by_one_as_an_array_of_bytes()
    {
        var messages = from message in Functions.SelectMany(method => method.GetParameters())
                       from trigger in message.GetCustomAttributes<ServiceBusTriggerAttribute>()
                       select (message.ParameterType, trigger.IsBatched);

        Assert.NotEmpty(messages);
        Every.Item(messages, message => Assert.Equal((typeof(byte[]), false), message));
    }

    [GeneratedRegex(@"\{[^}]*\}", RegexOptions.None, 60_000)]
    private static partial Regex Parameter();
}
