@kubectl-netenf __complete %*
