namespace Baton.Node.Tests.Layers.Planted;

// For TypeGraphTests. Each type with "In" in its name mentions TargetException in that one way.
internal class TargetException : Exception
{
    public static readonly object Field = new();

    public static void Call()
    {
    }

    public static void NeverCalled()
    {
    }

    internal interface INested;
}

[AttributeUsage(AttributeTargets.All)]
internal sealed class MarkAttribute(params object[] values) : Attribute
{
    public object[] Values { get; } = values;

    public Type? Named { get; set; }
}

internal sealed class InBaseTypeException : TargetException;

internal sealed class InInterface : TargetException.INested;

internal interface IInSignature
{
    public void Take(ref TargetException[] targets);
}

internal interface IInConstraint<T>
    where T : TargetException;

[Mark(typeof(List<TargetException>))]
internal static class InAttributeArgument;

internal static class InNamedAttributeArgument
{
    public static int Run([Mark(Named = typeof(TargetException))] int value) => value;
}

internal static class InMethodGenericArgument
{
    public static bool Run() => System.Runtime.CompilerServices.RuntimeHelpers.IsReferenceOrContainsReferences<TargetException>();
}

internal static class InTypeGenericArgument
{
    public static object Run() => new List<List<TargetException>>();
}

internal static class InTypeTest
{
    public static bool Run(object value) => value is TargetException;
}

internal static class InFieldRead
{
    public static object Run() => TargetException.Field;
}

internal static class InCatch
{
    public static bool Run(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (TargetException)
        {
            return false;
        }
    }
}

internal static class InAsyncLambda
{
    public static Func<Task> Run() => async () =>
    {
        await Task.Yield();
        TargetException.Call();
    };
}

internal static class InLocalIterator
{
    public static IEnumerable<int> Run()
    {
        return Iterate();

        static IEnumerable<int> Iterate()
        {
            yield return 1;
            TargetException.Call();
        }
    }
}

internal static class InMethodGroup
{
    public static Action Run() => TargetException.Call;
}

internal static class Unrelated
{
    public static void Call() => InMethodGroup.Run()();
}
