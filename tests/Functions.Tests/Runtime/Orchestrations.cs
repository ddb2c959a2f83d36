using System.Reflection;
using System.Runtime.CompilerServices;
using Baton.Functions.Cluster.Operations;
using Microsoft.DurableTask.Client;
using Mono.Cecil;

namespace Baton.Functions.Tests.Runtime;

/// <summary>Finds starters and activities in the compiled app. Durable calls both by name, so they appear as string literals.</summary>
internal static class Orchestrations
{
    private static readonly ModuleDefinition App =
        ModuleDefinition.ReadModule(typeof(Composition).Assembly.Location, new ReaderParameters { InMemory = true });

    private static readonly ILookup<string, object> OperandsByClass = App.GetTypes()
        .SelectMany(type => type.Methods.SelectMany(Operands).Select(operand => (Outermost(type).Name, operand)))
        .ToLookup(use => use.Name, use => use.operand, StringComparer.Ordinal);

    /// <summary>The classes that start an orchestration and name this one.</summary>
    public static IEnumerable<string> StartersOf(string name) =>
        OperandsByClass.Where(uses => uses.Contains(name) && uses.OfType<MethodReference>().Any(Starts)).Select(uses => uses.Key);

    /// <summary>The literals of a method, and of all that it calls within the app.</summary>
    public static IEnumerable<string> LiteralsOf(MethodInfo orchestrator)
    {
        var seen = new HashSet<object>();
        Visit(App.LookupToken(orchestrator.MetadataToken));
        return seen.OfType<string>();

        void Visit(object operand)
        {
            if (seen.Add(operand) && operand is MethodReference method && method.DeclaringType.Scope == App)
            {
                BodiesOf(method.Resolve()).SelectMany(Operands).ToList().ForEach(Visit);
            }
        }
    }

    private static IEnumerable<MethodDefinition> BodiesOf(MethodDefinition method) => method.CustomAttributes
        .Where(attribute => attribute.AttributeType.Name == nameof(AsyncStateMachineAttribute))
        .SelectMany(attribute => ((TypeReference)attribute.ConstructorArguments[0].Value).Resolve().Methods)
        .Append(method);

    private static bool Starts(MethodReference method) => method.Name == nameof(DurableTaskClient.ScheduleNewOrchestrationInstanceAsync)
        || method is { DeclaringType.Name: nameof(OperationStarter), Name: nameof(OperationStarter.RequestAsync) };

    private static TypeDefinition Outermost(TypeDefinition type) => type.DeclaringType is { } outer ? Outermost(outer) : type;

    private static IEnumerable<object> Operands(MethodDefinition method) =>
        method.HasBody ? method.Body.Instructions.Select(instruction => instruction.Operand).OfType<object>() : [];
}
