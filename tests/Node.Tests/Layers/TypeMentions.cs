using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Baton.Node.Tests.Layers;

/// <summary>
/// Every type and method that one compiled type mentions. Nested types are included, and so are lambdas, iterators and async methods,
/// which the compiler turns into nested types.
/// </summary>
internal sealed class TypeMentions
{
    public TypeMentions(TypeDefinition type) => AddDefinition(type);

    /// <summary>Plain types only: <c>List&lt;T[]&gt;</c> is taken apart into <c>List</c> and <c>T</c>.</summary>
    public HashSet<TypeReference> Types { get; } = [];

    /// <summary>The methods that are called or made into delegates.</summary>
    public HashSet<MethodReference> Methods { get; } = [];

    private void AddDefinition(TypeDefinition type)
    {
        AddType(type.BaseType);
        AddAttributes(type);
        AddGenericParameters(type);
        foreach (var implemented in type.Interfaces)
        {
            AddType(implemented.InterfaceType);
        }

        foreach (var field in type.Fields)
        {
            AddType(field.FieldType);
            AddAttributes(field);
        }

        // The types of properties and events are in the signatures of their accessors.
        foreach (var member in type.Properties.Concat<ICustomAttributeProvider>(type.Events))
        {
            AddAttributes(member);
        }

        foreach (var method in type.Methods)
        {
            AddDefinition(method);
        }

        foreach (var nested in type.NestedTypes)
        {
            AddDefinition(nested);
        }
    }

    private void AddDefinition(MethodDefinition method)
    {
        AddSignature(method);
        AddAttributes(method);
        AddAttributes(method.MethodReturnType);
        AddGenericParameters(method);
        foreach (var parameter in method.Parameters)
        {
            AddAttributes(parameter);
        }

        if (method.HasBody)
        {
            AddBody(method.Body);
        }
    }

    private void AddBody(MethodBody body)
    {
        foreach (var local in body.Variables)
        {
            AddType(local.VariableType);
        }

        foreach (var handler in body.ExceptionHandlers)
        {
            AddType(handler.CatchType);
        }

        foreach (var instruction in body.Instructions)
        {
            AddOperand(instruction.Operand);
        }
    }

    // A member's signature counts too. Otherwise the result would depend on which locals an optimising build removes.
    private void AddOperand(object? operand)
    {
        switch (operand)
        {
            case TypeReference type:
                AddType(type);
                break;
            case FieldReference field:
                AddType(field.DeclaringType);
                AddType(field.FieldType);
                break;
            case MethodReference method when Methods.Add(method):
                AddType(method.DeclaringType);
                AddSignature(method);
                AddGenericArguments(method);
                break;
            case CallSite site:
                AddSignature(site);
                break;
        }
    }

    private void AddSignature(IMethodSignature signature)
    {
        AddType(signature.ReturnType);
        foreach (var parameter in signature.Parameters)
        {
            AddType(parameter.ParameterType);
        }
    }

    private void AddGenericParameters(IGenericParameterProvider owner)
    {
        if (!owner.HasGenericParameters)
        {
            return;
        }

        foreach (var parameter in owner.GenericParameters)
        {
            AddAttributes(parameter);
            foreach (var constraint in parameter.Constraints)
            {
                AddType(constraint.ConstraintType);
            }
        }
    }

    private void AddGenericArguments(MemberReference member)
    {
        if (member is IGenericInstance instance)
        {
            foreach (var argument in instance.GenericArguments)
            {
                AddType(argument);
            }
        }
    }

    private void AddAttributes(ICustomAttributeProvider owner)
    {
        if (!owner.HasCustomAttributes)
        {
            return;
        }

        foreach (var attribute in owner.CustomAttributes)
        {
            AddType(attribute.AttributeType);
            var named = attribute.Properties.Concat(attribute.Fields).Select(a => a.Argument);
            foreach (var argument in attribute.ConstructorArguments.Concat(named))
            {
                AddAttributeArgument(argument);
            }
        }
    }

    private void AddAttributeArgument(CustomAttributeArgument argument)
    {
        AddType(argument.Type);
        switch (argument.Value)
        {
            case TypeReference type:
                AddType(type);
                break;
            case CustomAttributeArgument boxed:
                AddAttributeArgument(boxed);
                break;
            case CustomAttributeArgument[] elements:
                Array.ForEach(elements, AddAttributeArgument);
                break;
        }
    }

    private void AddType(TypeReference? type)
    {
        switch (type)
        {
            case null or GenericParameter:
                break;
            case FunctionPointerType pointer:
                AddSignature(pointer);
                break;
            case TypeSpecification composed:
                AddType(composed.ElementType);
                AddGenericArguments(composed);
                break;
            default:
                Types.Add(type);
                break;
        }
    }
}
